import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { afterEach, describe, expect, it } from "vitest";
import { nodeClock } from "../../../lib/node/index.ts";
import { testCa } from "../../../lib/x509/testing/test-ca.ts";
import { FairQueue } from "../../util/fair-queue/index.ts";
import { request } from "../testing/raw-client.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";

afterEach(closeAgents);

const ca = testCa("test");
const tls = { files: ca.issue(["localhost"]), verifyIncoming: false, handshakeTimeoutMs: 60_000 };
const host = "127.0.0.1";

/** A queue in which every request waits until the end of its client's input has arrived. */
class SlowQueue extends FairQueue {
	override canRunNow = () => false;
	override enqueue: FairQueue["enqueue"] = (queued) => void nodeClock.after(15, () => queued.run());
}

/** Starts an agent for one transport. `open` connects to it. */
async function start(transport: string, isBusy: boolean) {
	const path = join(tmpdir(), `${randomUUID()}.sock`);
	const listen = transport === "TLS" ? [{ host, port: 0, secure: true as const }] : [{ host, port: 0 }, { path }];

	const started = await agent({ listen }, { tls, ...(isBusy && { queue: new SlowQueue(nodeClock) }) });
	const { port } = started;

	async function open(): Promise<Socket> {
		const options = { ...(transport === "a Unix socket" ? { path } : { host, port }), allowHalfOpen: true };
		const socket = transport === "TLS" ? connectTls({ ...options, ca: ca.cert }) : connect(options);
		await once(socket, transport === "TLS" ? "secureConnect" : "connect");
		return socket;
	}

	/** Sends the requests, closes the sending side, and reads until the agent closes its own. */
	const exchange = async (requests: string) => text((await open()).end(requests));
	return { ...started, open, exchange };
}

const listStatuses = (responses: string) => [...responses.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => status);

describe.each([
	["TCP", "idle"],
	["TCP", "busy"],
	["TLS", "busy"],
	["a Unix socket", "busy"],
])("a half-closed client over %s, with an agent that is %s", (transport, load) => {
	it("gets the responses to all its requests", async () => {
		const { exchange } = await start(transport, load === "busy");
		const write = (key: string) => request(`PUT /v1/kv/${key}`, "", "x".repeat(400_000));

		expect(await exchange(request("PUT /v1/kv/a", "", "1"))).toMatch(/^HTTP\/1.1 200 .*true$/s);
		expect(await exchange(request("GET /v1/kv/a?raw"))).toMatch(/\r\n\r\n1$/);

		const pipelined = request("PUT /v1/kv/b", "", "2") + request("PUT /v1/kv/c", "", "3").repeat(2);
		expect(listStatuses(await exchange(pipelined))).toEqual(["200", "200", "200"]);

		expect(listStatuses(await exchange(write("large")))).toEqual(["200"]);
		expect(await exchange(request("GET /v1/kv/large?raw"))).toMatch(/\r\n\r\nx{400000}$/);
		expect(await exchange("")).toBe("");
	});

	it("does not keep a blocking query or a stream open", async () => {
		const { exchange, open, store } = await start(transport, load === "busy");
		await exchange(request("PUT /v1/kv/a", "", "1"));
		const waits = ["/v1/kv/a?index=1000&wait=10m", "/v1/kv/a?stream"].map((url) => request(`GET ${url}`));

		for (const wait of waits) {
			// The input ends while the request waits. Identical requests share their wait.
			const sockets = await Promise.all([open(), open(), open()]);
			for (const socket of sockets) socket.write(wait);
			await expect.poll(() => store.counts().watchedTopics, { interval: 5 }).toBeGreaterThan(0);
			await Promise.all(sockets.map((socket) => text(socket.end())));

			// The input has ended before the request begins.
			expect(listStatuses(await exchange(request("PUT /v1/kv/b", "", "2") + wait))[0]).toBe("200");
			await expect.poll(() => store.counts().watchedTopics, { interval: 5 }).toBe(0);
		}
	});
});

it.each([
	["Connection: close", "HTTP/1.1\r\nHost: localhost\r\nConnection: close"],
	["HTTP/1.0", "HTTP/1.0"],
])("responds to half-closed clients with %s that share a blocking query", async (_, version) => {
	const { exchange, open, store } = await start("TCP", false);
	await exchange(request("PUT /v1/kv/a", "", "1"));

	const sockets = await Promise.all([open(), open(), open()]);
	for (const socket of sockets) socket.write(`GET /v1/kv/a?raw&index=1000&wait=10m ${version}\r\n\r\n`);
	await exchange(request("GET /v1/kv/a"));
	for (const socket of sockets) expect(await text(socket.end())).toMatch(/^HTTP\/1.1 503 .*the wait was aborted$/s);
	await expect.poll(() => store.counts().watchedTopics, { interval: 5 }).toBe(0);
});

it("ends the stream of a half-closed client with the last chunk", async () => {
	const { open } = await start("TCP", false);
	const socket = await open();
	socket.write(request("GET /v1/kv/a?stream", "Connection: close\r\n"));
	await once(socket, "readable");
	expect(await text(socket.end())).toMatch(/\r\n0\r\n\r\n$/);
});

it("lets a client finish a body that it has refused, before it closes the connection", async () => {
	const { open } = await start("a Unix socket", false);
	const socket = await open();
	const put = request("PUT /v1/kv/a", "Connection: close\r\n", "x".repeat(3_000_000));
	socket.write(put.slice(0, 1000));
	const [response] = await once(socket, "data");
	expect(String(response)).toMatch(/^HTTP\/1.1 413 /);
	expect(await once(socket.end(put.slice(1000)), "close")).toEqual([false]);
});

it("closes the connection of a client that gives up its request or its TLS handshake", async () => {
	const { exchange, base } = await start("TCP", true);
	expect(listStatuses(await exchange(request("PUT /v1/kv/a", "", "value").slice(0, -1)))).toEqual(["400"]);
	expect((await fetch(`${base}/v1/kv/a`)).status).toBe(404);

	const { port } = await start("TLS", false);
	expect(await text(connect({ host, port, allowHalfOpen: true }).end())).toBe("");
});
