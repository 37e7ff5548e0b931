import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import { createMetrics, type MetricTable, reportToFamilies } from "../../lib/metrics/index.ts";
import { destinationsFromEnvironment, parseDestinations } from "./destinations.ts";
import { pushMetrics } from "./index.ts";
import { encodeRequest } from "./otlp-messages.ts";
import { createStatsdEncoder } from "./statsd.ts";

const table = {
	"raft.apply": { type: "counter", help: "Writes." },
	"api.http": { type: "summary", unit: "milliseconds", help: "Requests." },
	disco_took_seconds: { type: "histogram", unit: "seconds", help: "Time." },
	left: { type: "gauge", unit: "seconds", help: "Time left." },
} as const satisfies MetricTable;

function measured() {
	const clock = new FakeClock();
	const metrics = createMetrics(clock, table);
	metrics.count("raft.apply", 2);
	metrics.sample("api.http", 4, { method: "GET" });
	metrics.sample("disco_took_seconds", 0.02);
	metrics.gauge("left", () => -5);
	return { clock, metrics, families: () => reportToFamilies(metrics.report(), "consul") };
}

describe("destinations", () => {
	it("reads all kinds", () => {
		const text = "statsd://10.0.0.1 dogstatsd://[::1]:9125?tag=env:prod&tag=a http://otel:4318/x/?encoding=json";
		expect(parseDestinations(text, "authorization=Bearer%20x")).toEqual([
			{ kind: "statsd", host: "10.0.0.1", port: 8125, tags: [] },
			{ kind: "dogstatsd", host: "::1", port: 9125, tags: ["env:prod", "a"] },
			{ kind: "otlp", url: "http://otel:4318/x", encoding: "json", headers: { authorization: "Bearer x" } },
		]);
		expect(parseDestinations("https://otel/x/v1/metrics")).toMatchObject([{ url: "https://otel/x" }]);
	});

	it.each(["localhost:8125", "ftp://a", "http://me:secret@a", "http://a?encoding=xml", "http://a?key=secret"])(
		"refuses %s",
		(text) => {
			expect(() => parseDestinations(text)).toThrow(/metrics (?!.*secret)/);
		},
	);

	it("names the variable with a wrong address", () => {
		expect(() => destinationsFromEnvironment({ DISCO_TELEMETRY: "localhost:8125" })).toThrow(/^DISCO_TELEMETRY: /);
		expect(destinationsFromEnvironment({})).toEqual([]);
	});

	it("refuses headers that cannot be sent, without their values", () => {
		expect(() => parseDestinations("http://a", { "x y": "secret" })).toThrow(/^"x y" is not (?!.*secret)/);
		expect(() => parseDestinations("http://a", "x=secret%0a")).toThrow(/^"x" is not (?!.*secret)/);
	});
});

describe("statsd", () => {
	it("sends what was added since the last time, with labels as Consul writes them", () => {
		const { metrics, families } = measured();
		const plain = createStatsdEncoder({ kind: "statsd", tags: [] });
		expect(plain(families()).join("\n").split("\n").sort()).toEqual([
			"consul.api.http.GET:4|ms",
			"consul.left:-5|g",
			"consul.left:0|g",
			"consul.raft.apply:2|c",
			"disco_took_seconds:20|ms",
		]);

		metrics.count("raft.apply");
		for (let value = 0; value < 200; value++) metrics.sample("api.http", value, { method: "GET" });
		const lines = plain(families()).join("\n").split("\n");
		expect(lines).toContain("consul.raft.apply:1|c");

		const timers = lines.filter((line) => line.endsWith("|ms|@0.500000"));
		expect([timers.length, timers.at(-1)]).toEqual([100, "consul.api.http.GET:199|ms|@0.500000"]);
	});

	it("sends tags to DogStatsD, in packets of limited size", () => {
		const { metrics, families } = measured();
		for (let value = 0; value < 100; value++) metrics.sample("api.http", value, { method: "PUT" });
		const packets = createStatsdEncoder({ kind: "dogstatsd", tags: ["env:prod"] })(families());
		expect(packets.join("\n")).toContain("consul.api.http:4|ms|#env:prod,method:GET");
		expect(packets.length).toBeGreaterThan(1);
		expect(Math.max(...packets.map((packet) => packet.length))).toBeLessThanOrEqual(1_400);
	});
});

it("logs that metrics cannot be read, and tries again", async () => {
	const clock = new FakeClock();
	const lines: string[] = [];
	const logger = createLogger({ level: "info", clock, write: (line) => lines.push(line) });
	const families = () => {
		throw new Error("no certificate");
	};
	const stop = pushMetrics({ destinations: [], resource: {}, families, clock, logger });
	for (let count = 0; count < 2; count++) await clock.advanceAsync(10_000);
	await stop();
	expect(lines).toEqual(Array(3).fill(expect.stringContaining("no certificate")));
});

describe("otlp", () => {
	it("encodes protobuf as the specification says", () => {
		const point = { timeUnixNano: "1", asDouble: 2 };
		const metric = { name: "a", sum: { dataPoints: [point], aggregationTemporality: 2, isMonotonic: true } };
		const body = { resourceMetrics: [{ scopeMetrics: [{ metrics: [metric] }] }] };
		const pointHex = "190100000000000000" + "210000000000000040";
		expect(encodeRequest("metrics", body).toString("hex")).toBe(`0a21121f121d0a01613a18${`0a12${pointHex}`}10021801`);
	});

	it("sends a value of zero", () => {
		const metrics = [{ gauge: { dataPoints: [{ asDouble: 0 }] } }];
		const bytes = encodeRequest("metrics", { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
		expect(bytes.toString("hex")).toBe("0a11120f120d2a0b0a09210000000000000000");
	});

	it("sends IDs as bytes, and times without rounding", () => {
		const spans = [{ traceId: "abcd", startTimeUnixNano: String(0x1801020304050607n) }];
		const bytes = encodeRequest("traces", { resourceSpans: [{ scopeSpans: [{ spans }] }] });
		expect(bytes.toString("hex")).toBe("0a11120f120d0a02abcd390706050403020118");
	});

	it("reaches a receiver and StatsD, and continues after failures", async () => {
		const requests: IncomingMessage[] = [];
		const bodies: string[] = [];

		const server = createServer((request, response) => {
			requests.push(request);
			void buffer(request).then((body) => {
				bodies.push(body.toString());
				response.writeHead(requests.length === 1 ? 503 : 200).end();
				server.emit("answered");
			});
		}).listen(0, "127.0.0.1");

		const socket = createSocket("udp4").bind(0, "127.0.0.1");
		await Promise.all([once(server, "listening"), once(socket, "listening")]);
		const { clock, families } = measured();
		const text = `http://127.0.0.1:${(server.address() as AddressInfo).port}?encoding=json statsd://127.0.0.1:${socket.address().port}`;
		const destinations = parseDestinations(text, "x-key=k");
		const stop = pushMetrics({
			destinations,
			resource: { "service.name": "a" },
			families,
			clock,
			logger: silentLogger,
		});
		const packet = once(socket, "message");
		const answered = once(server, "answered");

		clock.advance(10_000);
		expect(String((await packet)[0])).toContain("consul.raft.apply:2|c");
		await answered;

		const again = once(server, "answered");
		// The next push is scheduled when both destinations are done.
		while (bodies.length < 2) {
			await new Promise(setImmediate);
			clock.advance(10_000);
		}

		await again;
		await stop();
		server.close();
		socket.close();
		expect(requests[1]).toMatchObject({ url: "/v1/metrics", headers: { "x-key": "k" } });

		const [sent] = (JSON.parse(bodies[1] ?? "") as { resourceMetrics: { scopeMetrics: { metrics: object[] }[] }[] })
			.resourceMetrics;
		expect(sent?.scopeMetrics[0]?.metrics).toContainEqual(
			expect.objectContaining({
				name: "consul.raft.apply",
				sum: expect.objectContaining({ isMonotonic: true, dataPoints: [expect.objectContaining({ asDouble: 2 })] }),
			}),
		);
	});
});
