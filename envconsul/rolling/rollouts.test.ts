import { describe, expect, it } from "vitest";
import { countFailures, judgeVersion, parseRollouts, withFailure, withSuccess } from "./rollouts.ts";

/** A version of one prefix, in which each key has the given index. */
const version = (indexes: Record<string, number>) =>
	["kv.list(app)", ...Object.entries(indexes).map(([key, index]) => `app/${key} ${index}`)].join("\n");

const served = version({ workers: 1, color: 1 });
const typo = version({ workers: 2, color: 1 });
const halted = withFailure([], { version: typo, served, abortAfter: 1 });

describe("a rollout that has failed", () => {
	it.each([
		["the typo", typo, "failed"],
		["the typo and another change", version({ workers: 2, color: 3 }), "suspect"],
		["the typo and a new key", version({ workers: 2, color: 1, size: 3 }), "suspect"],
		["a new value for the mistyped key", version({ workers: 3, color: 1 }), "untried"],
		["the removal of the mistyped key", version({ color: 1 }), "untried"],
	])("judges %s", (_, next, standing) => {
		expect(judgeVersion(halted, next, 1)).toBe(standing);
	});

	it("suspects a key that was removed", () => {
		const rollouts = withFailure([], { version: version({ color: 1 }), served, abortAfter: 1 });
		expect(judgeVersion(rollouts, version({ color: 3 }), 1)).toBe("suspect");
		expect(judgeVersion(rollouts, version({ color: 1, workers: 3 }), 1)).toBe("untried");
	});

	it("keeps its suspects while the failed process tries later versions", () => {
		const rollouts = withFailure(halted, { version: version({ workers: 3, color: 1 }), abortAfter: 1 });
		expect(judgeVersion(rollouts, version({ workers: 3, color: 4 }), 1)).toBe("suspect");
		expect(judgeVersion(rollouts, version({ workers: 4, color: 1 }), 1)).toBe("untried");
	});

	it("ends when a process is ready, whichever key was the fix", () => {
		const fixed = version({ workers: 2, color: 3 });
		expect(judgeVersion(withSuccess(halted, fixed), fixed, 1)).toBe("open");
	});

	it("stores neither names nor indexes", () => {
		expect(JSON.stringify(halted)).not.toMatch(/workers|app/);
	});
});

it("halts nothing before enough restarts have failed", () => {
	const rollouts = withFailure([], { version: typo, served, abortAfter: 2 });
	expect(judgeVersion(rollouts, typo, 2)).toBe("open");
	expect(judgeVersion(rollouts, version({ workers: 2, color: 3 }), 2)).toBe("open");
});

it("reads a record without suspects, and an invalid one as empty", () => {
	const stored = halted.map(({ id, failed }) => ({ id, failed }));
	const rollouts = parseRollouts(btoa(JSON.stringify(stored)));
	expect([judgeVersion(rollouts, typo, 1), judgeVersion(rollouts, served, 1)]).toEqual(["failed", "open"]);
	expect(parseRollouts(btoa("{"))).toEqual([]);
});

it("ignores stored entries that are not rollouts", () => {
	const valid = { id: "a", failed: 1 };
	expect(parseRollouts(btoa(JSON.stringify([null, { id: "b" }, { id: 1, failed: 1 }, valid])))).toEqual([valid]);
	expect([parseRollouts(btoa("{}")), parseRollouts(null)]).toEqual([[], []]);
});

it("counts the failures of each version separately, and a success forgets only its own", () => {
	const fail = (rollouts: typeof halted, version: string) => withFailure(rollouts, { version, abortAfter: 9 });
	const rollouts = [typo, served, typo, typo].reduce(fail, []);
	const counts = (list: typeof halted) => [typo, served].map((each) => countFailures(list, each));

	expect([counts(rollouts), counts(withSuccess(rollouts, typo))]).toEqual([
		[3, 1],
		[0, 1],
	]);
});

it.each([1, 9])("remembers the last 16 versions (halt after %d failures)", (abortAfter) => {
	const versions = Array.from({ length: 17 }, (_, workers) => version({ workers }));
	const rollouts = versions.reduce<typeof halted>((list, version) => withFailure(list, { version, abortAfter }), []);
	expect(versions.map((each) => countFailures(rollouts, each)).join("")).toBe(`0${"1".repeat(16)}`);
});

it("a halt outlasts the first failure of another version", () => {
	const rollouts = withFailure(halted, { version: version({ workers: 3, color: 1 }), abortAfter: 2 });
	expect(judgeVersion(rollouts, version({ workers: 3, color: 4 }), 2)).toBe("suspect");
});

it("a change of one of two suspects may be the fix, and so may any change if there is no suspect", () => {
	const two = withFailure([], { version: version({ workers: 2, color: 2 }), served, abortAfter: 1 });
	const none = withFailure([], { version: served, abortAfter: 1 });
	expect([judgeVersion(two, typo, 1), judgeVersion(none, typo, 1)]).toEqual(["untried", "untried"]);
});

it("keeps at most 5,000 suspects", () => {
	const large = version(Object.fromEntries(Array.from({ length: 5_001 }, (_, at) => [`key${at}`, 1])));
	const [rollout] = withFailure([], { version: large, served, abortAfter: 1 });
	expect(Object.keys(rollout?.suspects ?? {})).toHaveLength(5_000);
});
