import { expect, it } from "vitest";
import { measureFalseDeaths } from "./false-deaths.ts";
import { gossipFaults, runGossipScenario } from "./gossip-scenario.ts";
import { seedsTimeoutMs } from "./timeout.ts";

const isExploring = process.env["DISCO_EXPLORE"] !== undefined;
const base = { nodeCount: 16, duplicateRate: 0.05, delayMsMax: 40, faultSeconds: 60 };

it(
	"nobody is taken for failed, every event arrives once and left stays left at 30 % loss, with crashes and jumping clocks",
	async () => {
		for (let seed = 1; seed <= (isExploring ? 500 : 1); seed++) {
			const report = await runGossipScenario({ ...base, seed, lossRate: 0.3, faults: ["crash", "leave", "clock"] });
			expect(report.violations).toEqual([]);
		}
	},
	seedsTimeoutMs,
);

it(
	"pools come together again after pauses, partitions, one-way loss and crashes at 20 % loss",
	async () => {
		for (let seed = 1; seed <= (isExploring ? 1000 : 2); seed++) {
			const report = await runGossipScenario({ ...base, seed, lossRate: 0.2, faults: gossipFaults });
			expect(report.violations).toEqual([]);
		}
	},
	seedsTimeoutMs,
);

it("the same seed is the same run", async () => {
	const size = isExploring ? base : { ...base, nodeCount: 8 };
	const run = (seed: number) => runGossipScenario({ ...size, seed, lossRate: 0.2, faults: gossipFaults });
	const [first, again, other] = [await run(7), await run(7), await run(8)];
	expect(again).toEqual(first);
	expect(other.traceHash).not.toBe(first.traceHash);
	expect(first.eventCount).toBeGreaterThan(100);
});

it("members with slow messages do not get healthy members declared failed, unless Lifeguard is off", async () => {
	const jams = { seed: 7, nodeCount: 24, jammedShare: 0.1, jamMs: 8_000, freeMs: 50, minutes: 1 };
	expect((await measureFalseDeaths({ ...jams, lifeguard: true })).byHealthyMembers).toBe(0);
	expect((await measureFalseDeaths({ ...jams, lifeguard: false })).byHealthyMembers).toBeGreaterThan(10);
}, 120_000);
