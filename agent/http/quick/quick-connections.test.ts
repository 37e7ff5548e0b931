import { once } from "node:events";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { FairQueue, type QueuedRequest } from "../../util/fair-queue/index.ts";
import { request } from "../testing/raw-client.ts";
import { createQuickConnections } from "./quick-connections.ts";

const limits = { headersTimeoutMs: 1e6, keepAliveTimeoutMs: 1e6, idleTimeoutMs: 1e6, checkEveryMs: 1e6 };

it("refuses a request that the queue refuses, and reads the next one after a pause", async () => {
	const clock = new FakeClock();
	const queue = new FairQueue(clock);
	queue.canRunNow = () => false;

	const entered: QueuedRequest[] = [];
	queue.enqueue = (queued) => void entered.push(queued);
	const taken: string[] = [];
	const connections = createQuickConnections(
		{
			tryHandle(quickRequest, exchange) {
				taken.push(quickRequest.url);
				exchange.respond(200, [], undefined);
				return true;
			},
			queue,
			handOver: () => {},
		},
		{ clock, limits },
	);
	let sent = "";

	const write = (data: Buffer, _encoding: string, done: () => void) => {
		sent += data.toString();
		done();
	};

	const socket = new Duplex({ read() {}, write }) as Socket;
	connections.add(socket);
	const receive = (text: string) => socket.emit("data", Buffer.from(text));
	receive(request("GET /v1/kv/a"));
	receive(request("PUT /v1/session/renew/b"));
	expect(entered).toMatchObject([{ isVital: false }]);
	expect(sent).toBe("");

	entered[0]?.reject();
	expect(sent).toMatch(/^HTTP\/1\.1 429 Too Many Requests\r\nRetry-After: 1\r\n.*Connection: keep-alive\r\n/s);
	clock.advance(400);
	expect(entered).toHaveLength(1);

	clock.advance(600);
	expect(entered).toMatchObject([{}, { isVital: true }]);
	expect(taken).toEqual([]);

	entered[1]?.run();
	expect(taken).toEqual(["/v1/session/renew/b"]);
	await new Promise((resolve) => setImmediate(resolve));
	expect(sent).toContain("HTTP/1.1 200 OK");
});

it("sends all of a large response to a client that has closed its side", async () => {
	const content = Buffer.alloc(3 * 1024 * 1024, "x");
	const body = { content, byteLength: content.length, contentType: "", isCompressed: false, isAscii: true };
	const connections = createQuickConnections(
		{
			tryHandle(_request, exchange) {
				exchange.respond(200, [], body);
				return true;
			},
			handOver: () => {},
		},
		{ clock: new FakeClock(), limits },
	);
	let sentBytes = 0;

	const write = (data: Buffer, _encoding: string, done: () => void) => {
		sentBytes += data.length;
		setImmediate(done);
	};

	const socket = new Duplex({ read() {}, write }) as Socket;
	const finished = once(socket, "finish");
	connections.add(socket);
	socket.emit("data", Buffer.from(request("GET /v1/kv/a")));
	socket.emit("end");
	await finished;

	expect(sentBytes).toBeGreaterThan(content.length);
});
