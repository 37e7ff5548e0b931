import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { nodeClock } from "../../../lib/node/index.ts";
import { FairQueue, type QueuedRequest } from "../../util/fair-queue/index.ts";
import { RawClient as Client, request } from "../testing/raw-client.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";
import { Connection } from "./connection.ts";

afterEach(closeAgents);

const turn = () => new Promise((resolve) => setImmediate(resolve));

describe("a connection", () => {
	async function startWithData() {
		const made = await agent({ pretty: false, responseHeaders: { "X-Own": "yes" } });
		const client = new Client(made.port);
		const put = async (path: string, body: string) => client.send(request(`PUT ${path}`, "", body)).readResponse();
		await put("/v1/kv/a/one", "1");
		await put("/v1/kv/a/two", "zwei ä");
		await put("/v1/kv/long", "x".repeat(20_000));
		client.destroy();
		return made;
	}

	it("responds to pipelined requests in order", async () => {
		const { port } = await startWithData();
		const client = new Client(port);
		const parts = ["GET /v1/kv/a/one?raw", "GET /v1/kv/a/two?raw", "GET /v1/kv/none"].map((line) => request(line));
		client.send(parts.join("") + request("HEAD /v1/status/leader", "Accept-Encoding: gzip\r\n") + parts[0]);
		expect(await client.readResponse()).toMatch(/\r\n\r\n1$/);
		expect(await client.readResponse()).toContain("zwei");
		expect(await client.readResponse()).toMatch(/^HTTP\/1.1 404 /);
		expect(await client.readResponse()).toMatch(/^HTTP\/1.1 405 /);
	});

	it("lets a pipelined read see the write before it, however many requests follow", async () => {
		const { port } = await agent();
		const pairs = Array.from({ length: 300 }, (_, number) => String(number).repeat(300));
		const client = new Client(port);
		client.send(pairs.map((value) => request("PUT /v1/kv/a", "", value) + request("GET /v1/kv/a?raw")).join(""));
		for (const value of pairs) {
			expect(await client.readResponse()).toMatch(/true$/);
			expect((await client.readResponse()).endsWith(`\r\n\r\n${value}`)).toBe(true);
		}
	});

	it.each([
		["without a body", request("GET /a")],
		["with a body", request("PUT /a", "", "1")],
		["with a chunked body", `${request("PUT /a", "Transfer-Encoding: chunked\r\n")}1\r\n1\r\n0\r\n\r\n`],
	])("parses only a few of the requests %s that wait behind another", async (_, text) => {
		const server = createServer();
		const deps = { queue: { canRunNow: () => true } as FairQueue, clock: nodeClock, headerBytesMax: 16_384 };
		let [parsed, answered, waitingMax] = [0, 0, 0];
		server.on("connection", (socket) => {
			const connection = new Connection(socket, deps);
			server.on("request", (incoming, response) => {
				waitingMax = Math.max(waitingMax, ++parsed - answered);
				connection.admit(incoming, response, () => setImmediate(() => response.end(String(++answered))));
			});
		});
		await once(server.listen(0, "127.0.0.1"), "listening");
		onTestFinished(() => void server.close().closeAllConnections());

		const client = new Client((server.address() as AddressInfo).port).send(text.repeat(1000));
		for (let number = 1; number <= 1000; number++) expect(await client.readResponse()).toMatch(`\r\n\r\n${number}`);
		expect(waitingMax).toBeLessThan(40);
	});

	it("keeps a large body intact that is full of empty lines", async () => {
		const { port } = await agent();
		const body = request("GET /ä").repeat(10_000);
		const client = new Client(port).send(request("PUT /v1/kv/a", "", body) + request("GET /v1/kv/a?raw"));
		expect(await client.readResponse()).toMatch(/true$/);
		expect((await client.readResponse()).endsWith(Buffer.from(body).toString("latin1"))).toBe(true);
	});

	it("responds to the requests before a malformed one", async () => {
		const { port } = await agent();
		const client = new Client(port).send(`${request("PUT /v1/kv/a", "", "1").repeat(2)}no request\r\n\r\n`);
		for (const _ of [1, 2]) expect(await client.readResponse()).toMatch(/true$/);
		expect(await client.readResponse()).toMatch(/^HTTP\/1.1 400 .*not an HTTP request/s);
		expect(await client.readResponse()).toBe("ended: ");
	});

	it("accepts raw UTF-8 in the URL of a later request", async () => {
		const { port } = await startWithData();
		const client = new Client(port);
		for (const line of ["GET /v1/kv/a/one", "GET /v1/kv/a/?keys&separator=ä", "PUT /v1/kv/ä", "GET /v1/kv/%C3%A4"])
			expect(await client.send(request(line)).readResponse()).toMatch(/^HTTP\/1.1 200 /);
	});

	it.each([
		["", 200],
		["Expect: more\r\n", 417],
	])("does not escape a body that looks like a request, with headers %j", async (headers, status) => {
		const { port, store } = await agent();
		const body = request("GET /ääää");
		const client = new Client(port);
		await client.send(request("GET /v1/kv/a")).readResponse();
		client.send(request("PUT /v1/kv/a", headers, body).slice(0, -body.length));
		for (let left = 20; left > 0; left--) await turn();

		expect(await client.send(body).readResponse()).toContain(`HTTP/1.1 ${status} `);
		expect(await client.send(request("GET /v1/status/leader")).readResponse()).toContain("8300");
		expect(Buffer.from(store.kvGet("a").value?.value ?? []).toString()).toBe(status === 200 ? body : "");
	});

	it("refuses a request that the queue refuses, and takes the next one after a pause", async () => {
		const entered: QueuedRequest[] = [];
		const queue = Object.assign(new FairQueue(nodeClock), {
			canRunNow: () => false,
			enqueue: (queued: QueuedRequest) => void entered.push(queued),
		});
		const { port } = await agent({}, { queue });
		const client = new Client(port).send(request("GET /v1/kv/a") + request("PUT /v1/kv/b?release=c"));
		await expect.poll(() => entered).toMatchObject([{ isVital: false }]);

		entered[0]?.reject();
		await turn();
		expect(entered).toHaveLength(1);
		expect(await client.readResponse()).toMatch(
			/^HTTP\/1\.1 429 Too Many Requests\r\nRetry-After: 1\r\n.*Connection: keep-alive\r\n/s,
		);

		while (entered.length === 1) await turn();
		expect(entered[1]).toMatchObject({ isVital: true });
		entered[1]?.reject();
		expect(await client.readResponse()).toMatch(/^HTTP\/1\.1 503 /);
	});

	it("sends all of a large response to a client that has closed its side", async () => {
		const { port, store } = await agent();
		store.kvWrite(10, { operation: "set", key: "a", value: Buffer.alloc(3_000_000, "x"), flags: 0n });
		const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true }).end(request("GET /v1/kv/a?raw"));
		expect((await textOf(socket)).split("\r\n\r\n")[1]).toHaveLength(3_000_000);
	});

	it("reads a request that comes in pieces, between others", async () => {
		const { port } = await startWithData();
		const client = new Client(port);
		const put = request("PUT /v1/kv/pieces", "", "a value in pieces");
		for (const at of [1, 10, put.length - 20, put.length - 1]) {
			const connection = at === 10 ? new Client(port) : client;
			connection.send(put.slice(0, at));
			await new Promise((resolve) => setImmediate(resolve));
			connection.send(put.slice(at));
			expect(await connection.readResponse()).toMatch(/\r\n\r\ntrue$/);
			expect(await connection.send(request("GET /v1/kv/pieces?raw")).readResponse()).toMatch(/a value in pieces$/);
			if (connection !== client) connection.destroy();
		}
		client.destroy();
	});

	it("responds to clients that close their side after their last request", async () => {
		const { port, base } = await agent();
		await fetch(`${base}/v1/kv/a`, { method: "PUT", body: "1" });
		for (let count = 0; count < 5; count++) {
			const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
			socket.end(request("GET /v1/kv/a?raw", "Connection: close\r\n"));
			expect(await textOf(socket)).toMatch(/\r\n\r\n1$/);
		}
	});

	it("wakes long polls, and forgets those whose client has gone", async () => {
		const { port, store } = await startWithData();
		const waiting = [1, 2, 3].map(() => new Client(port));
		const poll = request("GET /v1/kv/a/one?index=100&wait=60s");
		for (const client of waiting) client.send(poll);

		const until = async (topics: number) => {
			while (store.counts().watchedTopics !== topics) await new Promise((resolve) => setImmediate(resolve));
		};

		await until(1);
		waiting[0]?.destroy();
		const other = new Client(port).send(request("GET /v1/kv/b?index=100&wait=60s"));
		await until(2);
		other.destroy();
		await until(1);

		const writer = new Client(port);
		for (let index = 0; index < 100; index++)
			await writer.send(request("PUT /v1/kv/a/one", "", String(index))).readResponse();
		for (const client of waiting.slice(1)) expect(await client.readResponse()).toMatch(/^HTTP\/1.1 200 /);

		await until(0);
		for (const client of [...waiting, writer]) client.destroy();
	});

	it("ends long polls, and closes idle connections, when the server closes", async () => {
		const { port, server } = await startWithData();
		const [idle, used, waiting] = [new Client(port), new Client(port), new Client(port)];
		expect(await used.send(request("GET /v1/kv/a/one")).readResponse()).toMatch(/^HTTP\/1.1 200 /);
		waiting.send(request("GET /v1/kv/a/one?index=100&wait=60s"));
		await used.send(request("GET /v1/kv/a/one")).readResponse();
		const closed = server.close();
		expect(await waiting.readResponse()).toMatch(/^HTTP\/1.1 503 /);
		await closed;
		expect([await idle.readResponse(), await used.readResponse()]).toEqual(["ended: ", "ended: "]);
	});

	it("sends a response that is stored in pieces, plain and compressed", async () => {
		const { base, port, store } = await agent();
		const value = Buffer.alloc(20_000, "0123456789 any text ");
		for (let number = 0; number < 250; number++)
			store.kvWrite(number + 10, { operation: "set", key: `large/${number}`, value, flags: 0n });
		const path = "/v1/kv/large/?recurse";
		const compressed = await (await fetch(base + path)).text();
		expect(JSON.parse(compressed)).toHaveLength(250);
		expect(compressed.length).toBeGreaterThan(6_000_000);
		const response = await new Client(port).send(request(`GET ${path}`)).readResponse();
		expect(response.endsWith(`\r\n\r\n${compressed}`)).toBe(true);
	});

	it("does not send a second response to a client that is not reading", async () => {
		const { port } = await agent({ kvValueBytesMax: 4_000_000 });
		const writer = new Client(port);
		await writer.send(request("PUT /v1/kv/large", "", "x".repeat(1_000_000))).readResponse();

		const socket = connect(port, "127.0.0.1");
		socket.pause();
		socket.write(request("GET /v1/kv/large?raw").repeat(40));

		// Another client is served in the meantime, and the slow one then reads complete responses in the right order.
		await writer.send(request("GET /v1/kv/none")).readResponse();
		let size = 0;

		const whole = new Promise<void>((resolve) => {
			socket.on("data", (chunk: Buffer) => {
				size += chunk.length;
				if (size >= 40 * 1_000_000) resolve();
			});
		});

		socket.resume();
		await whole;
		socket.destroy();
		writer.destroy();
	});
});
