import { expect, it } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { judgeGrowth, type Reading } from "./event-growth.ts";
import { estimateGrowth, limitPerHour, type Sample } from "./growth.ts";
import { Expectation } from "./load/expectation.ts";
import { faults } from "./plan.ts";

// Tests the soak's decision logic. `npm run soak` and the release suite run the whole soak. Its short versions are the
// kill, partition and upgrade tests in test/cluster.

const minuteMs = 60_000;

it("finds a slow leak although the program was restarted and its memory is uneven", () => {
	const random = fakeRandom(1);
	const leakPerHour = 12;
	const samples = Array.from({ length: 180 }, (_, at): Sample => {
		const [atMs, life] = [(at * minuteMs) / 6, at < 80 ? 1 : 2];
		const age = life === 1 ? atMs : atMs - (80 * minuteMs) / 6;
		return { atMs, life, value: 20 + 10 * life + (leakPerHour * age) / 3_600_000 + random.next() };
	});
	const growth = estimateGrowth(samples, minuteMs);
	expect(growth?.perHour).toBeGreaterThan(leakPerHour * 0.8);
	expect(growth?.perHour).toBeLessThan(leakPerHour * 1.2);
	expect(estimateGrowth(samples.slice(0, 3), minuteMs)).toBeUndefined();
	expect(limitPerHour({ once: 1, perHour: 4 }, 30 * minuteMs)).toBe(6);
});

it("accepts both outcomes of a write that got no response, and no others", () => {
	const expected = new Expectation();
	for (const version of [1, 2]) expected.begin("key", version);
	expected.acknowledge("key", 1);
	const wrongFor = (version: number) => expected.wrong(version === 0 ? new Map() : new Map([["key", version]]));
	expect([1, 2].flatMap(wrongFor)).toEqual([]);
	expect(wrongFor(0)).toEqual(["key is absent, but 1 was acknowledged"]);
	expect(wrongFor(3)).toEqual(["key is 3, but 1 was acknowledged"]);
	expected.begin("key", 0);
	expected.acknowledge("key", 0);
	expect(wrongFor(1)).toEqual(["key is 1, but its removal was acknowledged"]);
	expect(expected.wrong(new Map([["other", 5]]))).toEqual(["other is 5, but its removal was acknowledged"]);
});

it("causes the same faults for the same seed", () => {
	const first = (seed: number) => {
		const all = faults(fakeRandom(seed));
		return Array.from({ length: 20 }, () => all.next().value);
	};
	expect(first(7)).toEqual(first(7));
	expect(first(7)).not.toEqual(first(8));
	expect(new Set(first(7).map(({ kind }) => kind)).size).toBe(8);
});

/** Returns the noisy readings of the second half of 3,000 events. */
function heapReadings(leakBytes: number): Reading[] {
	const random = fakeRandom(1);
	return [1_500, 1_800, 2_100, 2_400, 2_700, 3_000].map((events) => ({
		events,
		values: { "agent: heap bytes": 2e7 + leakBytes * events + 300_000 * random.next() },
	}));
}

it.each([
	[0, "level"],
	[1_000, "grows"],
])("a heap that keeps %i bytes for each event is judged as: %s", (leakBytes, result) => {
	expect(judgeGrowth("agent: heap bytes", heapReadings(leakBytes)).result).toBe(result);
});

it("a program with missing readings does not pass", () => {
	const complete = heapReadings(0);
	for (const readings of [[], complete.slice(0, 2), [...complete, { events: 3_300, values: {} }]])
		expect(judgeGrowth("agent: heap bytes", readings).result).toBe("not measured");
});
