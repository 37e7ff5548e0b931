import { expect, it } from "vitest";
import { formatDump } from "./dump.ts";

it("writes gauges, counters and samples as Consul does, without hidden ones", () => {
	const report = {
		intervalStartMs: Date.UTC(2026, 0, 2, 3, 4, 10),
		gauges: [
			{ name: "raft.peers", labels: {}, value: 3 },
			{ name: "hidden", labels: {}, value: 1 },
		],
		counters: [{ name: "rpc.request", labels: {}, count: 2, sum: 2, min: 1, max: 1, sumSquares: 2 }],
		samples: [{ name: "api.http", labels: { path: "a b:c" }, count: 2, sum: 4, min: 1, max: 3, sumSquares: 10 }],
	};
	const names = { prefix: "consul", gaugeHost: "here", isShown: (name: string) => name !== "consul.hidden" };
	expect(formatDump(report, names).split("\n")).toEqual([
		"[2026-01-02 03:04:10 +0000 UTC][G] 'consul.here.raft.peers': 3.000",
		"[2026-01-02 03:04:10 +0000 UTC][C] 'consul.rpc.request': Count: 2 Sum: 2.000",
		"[2026-01-02 03:04:10 +0000 UTC][S] 'consul.api.http.a_b_c': Count: 2 Min: 1.000 Mean: 2.000 Max: 3.000 Stddev: 1.414 Sum: 4.000",
		"",
	]);
});
