import { expect, it } from "vitest";
import { diffLists } from "./compare.ts";

/** Applies the differences to the first list. */
function applyPatch(before: readonly string[], after: readonly string[]): readonly string[] {
	const result: string[] = [];
	let position = 0;
	for (const { from, to, newFrom, newTo } of diffLists(before, after)) {
		result.push(...before.slice(position, from), ...after.slice(newFrom, newTo));
		position = to;
	}
	return [...result, ...before.slice(position)];
}

it("finds the smallest difference", () => {
	expect(diffLists([..."abcabba"], [..."abcabba"])).toEqual([]);
	expect(diffLists([..."a1b2c"], [..."aXbYc"])).toEqual([
		{ from: 1, to: 2, newFrom: 1, newTo: 2 },
		{ from: 3, to: 4, newFrom: 3, newTo: 4 },
	]);
	expect(diffLists([], ["a"])).toEqual([{ from: 0, to: 0, newFrom: 0, newTo: 1 }]);
	expect(diffLists(["a"], [])).toEqual([{ from: 0, to: 1, newFrom: 0, newTo: 0 }]);
});

it("leads from any list to any other one", () => {
	let seed = 7;
	const random = (below: number) => {
		seed = (seed * 48_271) % 2_147_483_647;
		return seed % below;
	};
	const list = () => Array.from({ length: random(30) }, () => "abc"[random(3)] ?? "");
	for (let round = 0; round < 500; round++) {
		const [before, after] = [list(), list()];
		expect(applyPatch(before, after)).toEqual(after);
	}
});

it("treats the middle as changed if there are too many differences", () => {
	const before = Array.from({ length: 3_000 }, (_, number) => `a${number}`);
	const after = Array.from({ length: 3_000 }, (_, number) => `b${number}`);
	expect(diffLists(["x", ...before], ["x", ...after])).toEqual([{ from: 1, to: 3_001, newFrom: 1, newTo: 3_001 }]);
});
