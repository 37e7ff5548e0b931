import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { createMetrics } from "../../lib/metrics/index.ts";
import type { Trace } from "../../protocol/api/index.ts";
import { otlpTraces } from "../../protocol/telemetry/index.ts";
import { agentMetrics } from "./table.ts";
import { traceChanges } from "./trace-changes.ts";

const place = { Program: "disco-template", Host: "h", Node: "n1", Target: "/etc/a" };
const trace: Trace = {
	Index: 42,
	ID: "ab".repeat(16),
	Time: "2027-01-15T08:00:00.000Z",
	Kind: "service",
	Service: "web",
	Instance: "web-1",
	Node: "n1",
	Check: "",
	TotalMs: 30,
	Steps: [
		{ ...place, Name: "watch", StartMs: 0, DurationMs: 10 },
		{ ...place, Name: "render", StartMs: 10, DurationMs: 20 },
	],
};

it("measures each change of the leader once, when the tools had time to report", async () => {
	const clock = new FakeClock();
	const metrics = createMetrics(clock, agentMetrics);
	const asked: (readonly [number, number])[] = [];
	const sent: number[] = [];
	let leads = true;

	const stop = traceChanges({
		tools: {
			traces: async ({ sinceMs = 0, untilMs = 0 }) => {
				asked.push([sinceMs, untilMs]);
				return { value: [trace], index: 1, knownLeader: true, lastContactMs: 0 };
			},
		},
		isLeader: () => leads,
		metrics,
		send: async ({ length }) => void sent.push(length),
		clock,
		logger: silentLogger,
	});

	const startMs = clock.nowMs();
	for (let count = 0; count < 5; count++) await clock.advanceAsync(10_000);
	leads = false;
	await clock.advanceAsync(10_000);
	stop();
	expect(asked.map((times) => times.map((timeMs) => timeMs - startMs))).toEqual([
		[0, 10_000],
		[10_000, 20_000],
	]);
	expect(sent).toEqual([1, 1]);

	const found = metrics.report().totals.samples.map(({ labels, count, sum }) => [labels["step"], count, sum]);
	expect(found).toEqual([
		["render", 2, 0.04],
		["total", 2, 0.06],
		["watch", 2, 0.02],
	]);
});

it("makes one OpenTelemetry trace of a change, with a resource for each program", () => {
	const { resourceSpans } = otlpTraces([trace]) as {
		resourceSpans: { scopeSpans: { spans: { spanId: string; parentSpanId?: string; traceId: string }[] }[] }[];
	};
	const [own, template] = resourceSpans.map(({ scopeSpans }) => scopeSpans[0]?.spans ?? []);
	expect([own?.length, template?.length]).toEqual([1, 2]);
	expect(template).toMatchObject([
		{ name: "watch", parentSpanId: own?.[0]?.spanId, startTimeUnixNano: "1800000000000000000" },
		{ name: "render", traceId: trace.ID, endTimeUnixNano: "1800000000030000000" },
	]);
});
