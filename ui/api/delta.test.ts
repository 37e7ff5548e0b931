import { expect, it } from "vitest";
import { applyEvent } from "./delta.ts";

const delta = (Added: object, Changed: object, Removed: readonly string[]) => ({
	name: "delta",
	data: JSON.stringify({ Added, Changed, Removed }),
});

it("applies snapshots and deltas", () => {
	const items = new Map([["old", 0]]);
	expect(applyEvent(items, { name: "snapshot", data: '{"a":1,"b":2}' })).toBe(true);
	expect([...items]).toEqual([
		["a", 1],
		["b", 2],
	]);
	expect(applyEvent(items, delta({ c: 3 }, { b: 4 }, ["a"]))).toBe(true);
	expect([...items]).toEqual([
		["b", 4],
		["c", 3],
	]);
	expect(applyEvent(items, delta({}, {}, []))).toBe(false);
});
