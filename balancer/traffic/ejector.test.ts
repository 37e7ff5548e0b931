import fc from "fast-check";
import { expect, it } from "vitest";
import type { TrafficCounts } from "../../protocol/api/index.ts";
import { noCounts } from "../../protocol/traffic/index.ts";
import { Ejector } from "./ejector.ts";
import { addIncreases, noIncrease } from "./tally.ts";

type Outcome = Partial<TrafficCounts>;
const [works, fails, hangs]: readonly [Outcome, Outcome, Outcome] = [
	{ Responses: 1 },
	{ Responses: 1, ServerErrors: 1 },
	{ Waiting: 1 },
];

/** Simulates a round-robin route that receives a few requests between counter readings. */
function simulate(size: number, { perReading = 6, readingMs = 100 } = {}) {
	const ejector = new Ejector();
	const instances = Array.from({ length: size }, (_, at) => ({
		id: "abcdefgh".charAt(at),
		total: noIncrease,
		inRotation: true,
		isSticky: false,
		failedClients: () => 20,
		probes: undefined,
	}));
	let [nowMs, sent] = [0, 0];
	let ejected = ejector.update(
		instances.map((each) => ({ ...each })),
		nowMs,
	);

	/** Returns each change to the set of ejected instances, with its time in seconds. */
	function run(seconds: number, outcome: (id: string, request: number) => Outcome) {
		const changes: [ids: string, second: number][] = [];
		for (const endMs = nowMs + 1_000 * seconds; nowMs < endMs; ) {
			const active = instances.filter(({ id }) => !ejected.has(id));
			for (const last = sent + perReading; sent < last; sent++) {
				const instance = active[sent % active.length] ?? expect.unreachable("all instances are ejected");
				const counts = { ...noCounts, Requests: 1, ...outcome(instance.id, sent) };
				instance.total = addIncreases(instance.total, { ...noIncrease, counts });
			}

			const before = [...ejected.keys()].join("");
			nowMs += readingMs;
			ejected = ejector.update(
				instances.map((each) => ({ ...each })),
				nowMs,
			);
			const ids = [...ejected.keys()].join("");
			if (ids !== before) changes.push([ids, Math.floor(nowMs / 1_000)]);
		}
		return changes;
	}
	return { run, instances, nextReadingMs: () => ejector.nextReadingMs(nowMs) };
}

const only = (bad: string, outcome: Outcome) => (id: string) => (bad.includes(id) ? outcome : works);

it("readmits with backoff, and needs no early readings once the instance works", () => {
	const { run, nextReadingMs } = simulate(3);

	expect(run(50, only("a", fails)).flat()).toEqual(["a", 0, "", 15, "a", 15, "", 45, "a", 45]);
	expect(run(60, () => works)).toEqual([["", 105]]);
	expect(nextReadingMs()).toBe(Infinity);
});

it("ejects one of two instances within ten failures, at two requests a second", () => {
	const { run } = simulate(2, { perReading: 1, readingMs: 500 });
	run(30, () => works);
	expect(run(10, only("b", fails))).toEqual([["b", expect.any(Number)]]);
});

it("ejects for a backlog only if it lasts", () => {
	const { run } = simulate(2, { perReading: 60 });
	expect(run(0.3, only("a", hangs))).toEqual([]);
	expect(run(0.3, only("a", hangs))).toEqual([["a", 0]]);
});

it.each([fails, hangs])("readmits immediately when the others have this outcome: %o", (outcome) => {
	const { run } = simulate(3);
	run(3, only("a", fails));
	expect(run(1, only("bc", outcome))[0]).toEqual(["", 3]);
});

it("readmits when HAProxy takes the sibling down", () => {
	const { run, instances } = simulate(2);
	run(1, only("a", fails));
	for (const instance of instances) instance.inRotation = false;
	expect(run(0.1, () => works)).toEqual([["", 1]]);
});

it("gives up when a visitor's broken page is in step with the round robin", () => {
	const changes = simulate(2).run(60, (_, request) => (request % 2 === 0 ? fails : works));
	expect(changes.map(([ids]) => ids)).toEqual(["a", ""]);
});

it.each([2, 20, 50, 100])("ejects nothing if %i percent of the requests fail everywhere", (percent) => {
	const draws = fc.sample(fc.noBias(fc.nat(99)), { seed: percent, numRuns: 3_600 });
	for (const size of [2, 3, 5])
		expect(simulate(size).run(60, (_, request) => ((draws[request] ?? 0) < percent ? fails : works))).toEqual([]);
});

it("never ejects more than half, whichever instances fail", () => {
	const phase = fc.tuple(fc.subarray("abcdef".split("")), fc.constantFrom(fails, hangs));
	const property = fc.property(fc.integer({ min: 1, max: 6 }), fc.array(phase), (size, phases) => {
		const { run } = simulate(size, { perReading: 120, readingMs: 1_000 });
		const changes = phases.flatMap(([bad, outcome]) => run(4, only(bad.join(""), outcome)));
		return changes.every(([ids]) => ids.length <= size / 2);
	});
	fc.assert(property, { numRuns: 30 });
});
