import { expect, it } from "vitest";
import { findVisibleRange, planRows } from "./visible-rows.ts";

it("draws the rows in the range, kept rows, and gaps for all others", () => {
	const parts = planRows(1_000, { first: 10, end: 12 }, (at) => at === 500);
	expect(parts).toEqual([
		{ at: 0, count: 10, isGap: true },
		{ at: 10, count: 1, isGap: false },
		{ at: 11, count: 1, isGap: false },
		{ at: 12, count: 488, isGap: true },
		{ at: 500, count: 1, isGap: false },
		{ at: 501, count: 499, isGap: true },
	]);
	expect(planRows(3, { first: 0, end: 0 }, () => false)).toHaveLength(3);
});

it("finds the visible rows in gaps, and next to rows that are higher", () => {
	const blocks = [
		{ at: 0, count: 100, top: -4_000, bottom: -400 },
		{ at: 100, count: 1, top: -400, bottom: 100 },
		{ at: 101, count: 899, top: 100, bottom: 100 + 899 * 36 },
	];
	expect(findVisibleRange(blocks, 0, 800)).toEqual({ first: 100, end: 130 });
	expect(findVisibleRange(blocks, -4_000, -3_964)).toEqual({ first: 0, end: 10 });
	expect(findVisibleRange([], 0, 800)).toBeUndefined();
});
