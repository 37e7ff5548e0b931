import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { parseRetryAfter } from "../../lib/fetch/exchange.ts";
import { createLogger } from "../../lib/log/index.ts";
import type { Trace } from "../api/index.ts";
import { type OtlpDestination, parseDestinations } from "./destinations.ts";
import { createTraceSender, pushMetrics } from "./index.ts";
import { createOtlpSender } from "./send-otlp.ts";

type Response = (response: ServerResponse) => void;

const { signal } = new AbortController();
const status =
	(code: number, headers: Readonly<Record<string, string>> = {}, body: string | Buffer = ""): Response =>
	(response) =>
		response.writeHead(code, headers).end(body);
const protobuf = (code: number, hex: string) =>
	status(code, { "content-type": "application/x-protobuf" }, Buffer.from(hex, "hex"));

/** Starts a receiver that returns these responses, and then accepts everything. */
async function receiver(...responses: readonly Response[]) {
	const bodies: string[] = [];
	const server = createServer((request, response) => {
		void text(request).then((body) => (responses[bodies.push(body) - 1] ?? status(200))(response));
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	onTestFinished(() => server.close().closeAllConnections());
	const clock = new FakeClock();
	const lines: string[] = [];
	const logger = createLogger({ level: "info", clock, write: (line) => lines.push(line) });
	const destinations = parseDestinations(`http://127.0.0.1:${(server.address() as AddressInfo).port}?encoding=json`);
	const sender = createOtlpSender(destinations[0] as OtlpDestination, "metrics", { clock, logger });
	return { bodies, lines, clock, logger, destinations, signal, sender };
}

/** Advances the clock until the work is done. */
async function finish(work: Promise<void>, clock: FakeClock): Promise<void> {
	const turn = () => new Promise<boolean>((resolve) => setImmediate(resolve, false));
	while (!(await Promise.race([work.then(() => true), turn()]))) clock.advance(100);
}

it("reaches a receiver with TLS through HTTPS_PROXY", async () => {
	const { clock, logger } = await receiver();
	const tunnels: unknown[] = [];
	const proxy = createServer().on("connect", ({ url }, socket) => {
		tunnels.push(url);
		socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
	});
	await once(proxy.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void proxy.close());

	const variables = { HTTPS_PROXY: `127.0.0.1:${(proxy.address() as AddressInfo).port}` };
	const [destination] = parseDestinations("https://collector.invalid:4318");
	const sender = createOtlpSender(destination as OtlpDestination, "metrics", { clock, logger, variables });

	await expect(sender.send({}, signal)).rejects.toMatchObject({ code: "PROXY_FAILED" });
	expect(tunnels).toEqual(["collector.invalid:4318"]);
});

describe("a receiver's response", () => {
	it.each([
		["JSON", status(200, {}, '{"partialSuccess":{"rejectedDataPoints":"3","errorMessage":"old"}}')],
		["protobuf", protobuf(200, "0a07080312036f6c64")],
	])("reports rejected points once, in %s", async (_, partial) => {
		const { sender, lines } = await receiver(protobuf(200, "0a00"), status(200, {}, "{}"), partial, partial);
		for (let count = 0; count < 4; count++) await sender.send({}, signal);
		expect(lines).toEqual([expect.stringMatching(/3 rejected.*old/)]);
	});

	it.each([
		["JSON", status(400, {}, '{"code":3,"message":"bad"}')],
		["protobuf", protobuf(400, "08031203626164")],
		["text", status(400, {}, "bad\n")],
	])("explains a refusal, in %s", async (_, refusal) => {
		const { sender } = await receiver(refusal);
		await expect(sender.send({}, signal)).rejects.toThrow('status 400: "bad"');
	});

	it("is not read to its end if it is long", async () => {
		const { sender } = await receiver((response) => response.writeHead(400).write("x".repeat(100_000)));
		await expect(sender.send({}, signal)).rejects.toThrow(/status 400: "x{512}"\.\.\.$/);
	});

	it("asks for a wait in seconds or until a date", () => {
		const waits = ["120", "Thu, 01 Jan 1970 00:01:00 GMT", "soon", undefined].map((each) =>
			parseRetryAfter({ headers: { "retry-after": each } }, 1_000, 100_000),
		);
		expect(waits).toEqual([101_000, 60_000, undefined, undefined]);
	});
});

describe("metrics", () => {
	const push = (world: Awaited<ReturnType<typeof receiver>>) =>
		pushMetrics({ ...world, resource: {}, families: () => [] });

	it("are sent at the end", async () => {
		const world = await receiver();
		await push(world)();
		expect(world.bodies).toHaveLength(1);
	});

	it("do not keep the program from ending if the receiver is silent", async () => {
		const world = await receiver(() => world.clock.advance(2_000));
		await push(world)();
		expect(world.bodies).toHaveLength(1);
	});

	it("wait as long as the receiver asks", async () => {
		const world = await receiver(status(429, { "retry-after": "120" }));
		const stop = push(world);
		world.clock.advance(10_000);
		await expect.poll(() => world.lines).toHaveLength(1);
		await world.clock.advanceAsync(119_000);
		await stop();
		expect(world.bodies).toHaveLength(1);
	});
});

describe("traces", () => {
	const step = { Program: "disco", Host: "h", Node: "n", Target: "", Name: "render", StartMs: 0, DurationMs: 1 };
	const trace: Trace = {
		Index: 1,
		ID: "ab".repeat(16),
		Time: "2027-01-15T08:00:00.000Z",
		Kind: "service",
		Service: "web",
		Instance: "",
		Node: "n",
		Check: "",
		TotalMs: 1,
		Steps: Array(400).fill(step),
	};

	it("are divided into several requests", async () => {
		const world = await receiver();
		await createTraceSender(world.destinations, world)([trace, trace, trace]);
		expect(world.bodies.map((body) => body.split('"parentSpanId"').length - 1)).toEqual([800, 400]);
	});

	it.each<[string, readonly Response[], number, number]>([
		["a busy receiver and a broken connection", [status(429), (response) => response.destroy(), status(504)], 4, 0],
		["a receiver that stays busy", Array(4).fill(status(503)), 4, 1],
		["a refusal", [status(400)], 1, 1],
		["a long wait", [status(429, { "retry-after": "120" })], 1, 1],
	])("are repeated as OTLP allows after %s", async (_, responses, requests, warnings) => {
		const world = await receiver(...responses);
		await finish(createTraceSender(world.destinations, world)([trace]), world.clock);
		expect([world.bodies.length, world.lines.length]).toEqual([requests, warnings]);
	});
});
