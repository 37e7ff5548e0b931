import { readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { Worker } from "node:worker_threads";
import { afterEach, describe, expect, it } from "vitest";
import { RawClient, request, sendAndReset } from "../../agent/http/testing/raw-client.ts";
import { agent, closeAgents, list, put } from "../../agent/http/testing/test-agent.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { eventually } from "../support/programs.ts";

/** Makes the connection go back to the main thread, without changing the answer. */
const unusual = "Keep-Alive: timeout=5\r\n";

const workers = new Set<Worker>();
process.on("worker", (worker) => {
	workers.add(worker);
	worker.once("exit", () => workers.delete(worker));
});
afterEach(closeAgents);

/** Returns a clock whose timers are faster. */
const clockOf = (factor: number) => ({
	...nodeClock,
	after: (delayMs: number, done: () => void) => nodeClock.after(delayMs / factor, done),
});
/** The program of a front thread that hangs on demand. */
const canHang = new URL("../support/hanging-thread.mjs", import.meta.url);
const failing = new URL("../support/failing-thread.mjs", import.meta.url);

const withFronts = () => agent({}, { frontThreads: 2 });

describe("front threads", () => {
	it("answer as the main thread does, to the byte, also after changes", async () => {
		const { port, base } = await withFronts();
		const register = (number: number, status: string) =>
			put(`${base}/v1/catalog/register`, {
				Node: `node-${number}`,
				Address: `10.0.0.${number}`,
				Service: { ID: `web-${number}`, Service: "web", Port: 80, Tags: ["a", "é"] },
				Check: { CheckID: `web-${number}`, Name: "web", Status: status, ServiceID: `web-${number}` },
			});
		const lines = [
			...["", "?raw", "?pretty", "?index=0", "?stale", "?consistent&stale", "?a;b"].map((search) => `a/one${search}`),
			...["none", "", "?recurse", "?keys&separator=/", "a/?keys", "a/two?raw", "long", "a/one?index=4&wait=1ms"],
		].map((path) => `/v1/kv/${path}`);
		lines.push(
			...["service/web", "service/web?passing&pretty", "service/web?filter=Service.ID==web-1", "service/none"].map(
				(path) => `/v1/health/${path}`,
			),
			...["service/", "checks/web", "node/node-1", "node/node-1?cached", "node/none", "state/critical"].map(
				(path) => `/v1/health/${path}`,
			),
			...["nodes", "services", "service/web?tag=a", "node/node-1", "node-services/none", "service/web?near=_agent"].map(
				(path) => `/v1/catalog/${path}`,
			),
		);
		const clients = [new RawClient(port), new RawClient(port)];
		const changes = [
			() => register(1, "passing"),
			() => put(`${base}/v1/kv/a/one`, "1"),
			() => put(`${base}/v1/kv/a/two`, "zwei ä"),
			() => put(`${base}/v1/kv/long`, "x".repeat(20_000)),
			() => register(2, "critical"),
			() => put(`${base}/v1/catalog/deregister`, { Node: "node-1" }),
			() => fetch(`${base}/v1/kv/a/one`, { method: "DELETE" }),
		];
		for (const [number, change] of changes.entries()) {
			expect((await change()).status).toBe(200);
			const general = new RawClient(port);
			for (const line of lines) {
				for (const headers of number === 4 ? ["", "Accept-Encoding: gzip\r\n"] : [""]) {
					const expected = general.send(request(`GET ${line}`, headers + unusual)).answer();
					// Each thread is asked twice, because it repeats only what it was asked before.
					for (let again = 0; again < 2; again++) {
						const got = await Promise.all(
							clients.map((client) => client.send(request(`GET ${line}`, headers)).answer()),
						);
						// The agent remembers questions with `cached`.
						if (line.includes("cached")) continue;
						for (const answer of got) expect(`${line}\n${answer}`).toBe(`${line}\n${await expected}`);
					}
					await expected;
				}
			}
			general.destroy();
		}
		for (const client of clients) client.destroy();
	});

	it("never return an older value than another request has seen", async () => {
		const { port, repeatableReads } = await withFronts();
		// There is one writer, and each value is greater than the one before. A read must return at least the greatest value that was written
		// or read before it began, and no value whose write began after its end.
		let seen = 0;
		let begun = 0;
		let readCount = 0;
		const wrong: string[] = [];
		const read = async (client: RawClient, path: string) => {
			const before = seen;
			const answer = await client.send(request(`GET /v1/kv/register?raw${path}`)).answer();
			const value = answer.startsWith("HTTP/1.1 200 ") ? Number(answer.slice(answer.indexOf("\r\n\r\n") + 4)) : 0;
			if (!(value >= before && value <= begun)) wrong.push(`${value} after ${before}, at most ${begun}`);
			seen = Math.max(seen, value);
			readCount++;
			return /^X-Consul-Index: (\d+)/m.exec(answer)?.[1] ?? "1";
		};
		const readers = Array.from({ length: 12 }, async (_, number) => {
			const client = new RawClient(port);
			let index = "1";
			while (begun < 150) index = await read(client, number < 6 ? "" : `&index=${index}&wait=20ms`);
			client.destroy();
		});
		const writer = new RawClient(port);
		while (begun < 150) {
			begun++;
			await writer.send(request("PUT /v1/kv/register", "", String(begun))).answer();
			seen = Math.max(seen, begun);
			// Let some reads repeat the answer.
			for (let turn = 0; turn < begun % 8; turn++) await new Promise((resolve) => setImmediate(resolve));
		}
		await Promise.all(readers);
		writer.destroy();
		expect(wrong).toEqual([]);
		expect(repeatableReads()).toBeLessThan(0.9 * readCount);
	});

	it("let blocking queries with the same question share one of the main thread", async () => {
		const { port, base, store } = await withFronts();
		await put(`${base}/v1/kv/a`, "1");
		const clients = Array.from({ length: 40 }, () => new RawClient(port));
		// The threads decide themselves as long as the main thread regularly confirms that they may.
		for (const client of clients) await client.send(request("GET /v1/kv/a?raw")).answer();
		const poll = (wait: string) => request(`GET /v1/kv/a?raw&index=${store.kvGet("a").index}&wait=${wait}`);
		const waiting = (count: number) => eventually(`${count} topics`, () => store.counts().watchedTopics === count);
		for (const client of clients) client.send(poll("60s"));
		await waiting(1);
		await put(`${base}/v1/kv/a`, "2");
		for (const client of clients) expect(await client.answer()).toMatch(/\r\n\r\n2$/);
		await waiting(0);
		for (const [at, client] of clients.entries()) client.send(poll(at < 20 ? "20ms" : "60s"));
		for (const client of clients.slice(0, 20)) expect(await client.answer()).toMatch(/\r\n\r\n2$/);
		await waiting(1);
		for (const client of clients) client.destroy();
		await waiting(0);
	});

	it("return connections with other requests, and answer pieces and several requests at once", async () => {
		const { port, base } = await withFronts();
		await put(`${base}/v1/kv/a`, "1");
		const client = new RawClient(port);
		const read = request("GET /v1/kv/a?raw");
		const write = request("PUT /v1/kv/b", "", "a value in pieces");
		client.send(read.repeat(500));
		for (let count = 0; count < 500; count++) expect(await client.answer()).toMatch(/\r\n\r\n1$/);
		client.send(write.slice(0, -3));
		await new Promise((resolve) => setImmediate(resolve));
		client.send(write.slice(-3) + request("HEAD /v1/status/leader", "Accept-Encoding: gzip\r\n") + read);
		expect(await client.answer()).toMatch(/\r\n\r\ntrue$/);
		expect(await client.answer()).toMatch(/^HTTP\/1.1 405 /);
		expect(await list(`${base}/v1/kv/b`)).toMatchObject([{ Key: "b" }]);
	});

	it("load little code, because each of them needs memory for it", () => {
		const files = new Set([new URL("../../dist/disco.front-thread.mjs", import.meta.url).href]);
		let size = 0;
		for (const file of files) {
			const code = readFileSync(new URL(file), "utf8");
			size += code.length;
			for (const [, name = ""] of code.matchAll(/^(?:import|} from) "(\.\/[^"]+)";$/gm))
				files.add(new URL(name, file).href);
		}
		expect(size).toBeLessThan(200_000);
	});

	it("are replaced when they end, and their clients connect again", async () => {
		const { port, base } = await withFronts();
		await put(`${base}/v1/kv/a`, "1");
		const clients = [new RawClient(port), new RawClient(port)];
		for (const client of clients) await client.send(request("GET /v1/kv/a?raw")).answer();
		const before = [...workers];
		expect(before).toHaveLength(2);
		await before[0]?.terminate();
		const answers = await Promise.all(clients.map((client) => client.send(request("GET /v1/kv/a?raw")).answer()));
		expect(answers.filter((answer) => answer.startsWith("ended: "))).toHaveLength(1);
		expect(await new RawClient(port).send(request("GET /v1/kv/a?raw")).answer()).toMatch(/\r\n\r\n1$/);
		await eventually("another thread", () => workers.size === 2);
	});

	it("are replaced when they hang, and their clients connect again", async () => {
		const { port, base } = await agent({}, { frontThreads: 1, frontProgram: canHang, clock: clockOf(10) });
		await put(`${base}/v1/kv/a`, "1");
		const read = request("GET /v1/kv/a?raw");
		const client = new RawClient(port);
		expect(await client.send(read).answer()).toMatch(/\r\n\r\n1$/);
		const [hanging] = workers;
		hanging?.postMessage("hang");
		let answer = "";
		while (!answer.startsWith("ended: ")) answer = await client.send(read).answer();
		expect(await new RawClient(port).send(read).answer()).toMatch(/\r\n\r\n1$/);
		await eventually("another thread", () => workers.size === 1 && !workers.has(hanging as Worker));
	});

	it("are tried again ever less often if they cannot start, with one warning", async () => {
		const lines: string[] = [];
		const log = (level: string) => (text: string) => void lines.push(`${level} ${text}`);
		const logger = { ...silentLogger, warn: log("warn"), debug: log("debug"), error: log("error") };
		const { port } = await agent({}, { frontThreads: 2, frontProgram: failing, clock: clockOf(5), logger });
		expect(await new RawClient(port).send(request("GET /v1/kv/a")).answer()).toMatch(/^HTTP\/1.1 404 /);
		await eventually("three attempts", () => lines.length >= 3);
		expect(lines[0]).toMatch(/^warn a front thread failed: no use; the other threads answer/);
		expect(lines.slice(1).filter((line) => !line.startsWith("debug "))).toEqual([]);
	});

	it("start under load and take over connections, and return them when it is quiet", async ({ signal }) => {
		const { port, base, repeatableReads } = await agent({}, { frontThreads: "auto", clock: clockOf(20) });
		await put(`${base}/v1/kv/a`, "1");
		const clients = Array.from({ length: 4 }, () => new RawClient(port));
		const readAll = () =>
			Promise.all(
				clients.map(async (client) => {
					expect(await client.send(request("GET /v1/kv/a?raw")).answer()).toMatch(/\r\n\r\n1$/);
				}),
			);
		for (let time = 0; time < 2; time++) {
			// The main thread repeats its answer from the third time on. The next one is made when a connection has moved.
			for (let again = 0; again < 3; again++) await readAll();
			const before = repeatableReads();
			while (repeatableReads() === before && !signal.aborted) await readAll();
			await eventually("the threads have ended", () => workers.size === 0);
		}
		await readAll();
		for (const client of clients) client.destroy();
	});

	it("answer on Unix sockets, and return connections for unusual event streams", async () => {
		const folder = await mkdtemp(join(tmpdir(), "disco-front-"));
		const path = join(folder, "http.sock");
		const { base, port, repeatableReads } = await agent(
			{ listen: [{ host: "127.0.0.1", port: 0 }, { path }], allowWriteFrom: ["10.0.0.0/8"] },
			{ frontThreads: 1 },
		);
		const [client, other] = [new RawClient(path), new RawClient(port)];
		// Unix sockets are not subject to `allow_write_http_from`.
		expect(await client.send(request("PUT /v1/kv/a", "", "1")).answer()).toMatch(/\r\n\r\ntrue$/);
		for (let time = 0; time < 3; time++) {
			for (const each of [client, other]) {
				expect(await each.send(request("GET /v1/kv/a?raw")).answer()).toMatch(/\r\n\r\n1$/);
			}
		}
		expect(repeatableReads()).toBeGreaterThan(0);
		const controller = new AbortController();
		const stream = await fetch(`${base}/v1/kv/a?stream&consistent`, { signal: controller.signal });
		const events = (stream.body as ReadableStream<Uint8Array>).pipeThrough(new TextDecoderStream()).getReader();
		expect((await events.read()).value).toContain("event: snapshot");
		await client.send(request("PUT /v1/kv/a", "", "2")).answer();
		let text = "";
		while (!text.includes("event: ")) text += (await events.read()).value;
		expect(text).toContain(Buffer.from("2").toString("base64"));
		controller.abort();
		for (const each of [client, other]) each.destroy();
		await rm(folder, { recursive: true });
	});

	it("answer clients that close their side after an unusual request", async () => {
		const { port, base } = await withFronts();
		await put(`${base}/v1/kv/a`, "1");
		for (let count = 0; count < 50; count++) {
			const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
			socket.end(request("GET /v1/kv/a?raw", "Connection: close\r\n"));
			expect(await text(socket)).toMatch(/\r\n\r\n1$/);
		}
	});

	it("keep the address of a client that has left", async () => {
		const { port, store } = await agent({ allowWriteFrom: ["10.0.0.0/8"] }, { frontThreads: 1 });
		for (const headers of ["", unusual]) {
			for (let count = 0; count < 10; count++) await sendAndReset(port, request("PUT /v1/kv/a", headers, "1"));
			expect(await new RawClient(port).send(request("PUT /v1/kv/a", headers, "1")).answer()).toMatch(/^HTTP\/1.1 403 /);
		}
		expect(store.kvGet("a").value).toBeUndefined();
	});

	it("count for the limit of a client's connections", async () => {
		const { port } = await agent({ connectionsPerClientMax: 2 }, { frontThreads: 2 });
		const [first, second] = [new RawClient(port), new RawClient(port)];
		for (const client of [first, second]) {
			expect(await client.send(request("GET /v1/kv/a")).answer()).toMatch(/^HTTP\/1.1 404 /);
		}
		expect(await new RawClient(port).answer()).toMatch(/^HTTP\/1.1 429 /);
		first.destroy();
		await eventually("room for another connection", async () =>
			(await new RawClient(port).send(request("GET /v1/kv/a")).answer()).startsWith("HTTP/1.1 404 "),
		);
	});
});
