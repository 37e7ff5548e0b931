import { expect, test } from "vitest";
import { BoundedMap } from "./bounded-map.ts";

test("evicts the least recently used entry, and peek is no use", () => {
	const map = new BoundedMap<string, number>({ entriesMax: 2 });
	map.set("a", 1);
	map.set("b", 2);
	expect([map.get("a"), map.peek("b")]).toEqual([1, 2]);
	map.set("c", 3);
	expect([...map]).toEqual([
		["a", 1],
		["c", 3],
	]);
});

test("evicts by weight, and reports each removal once", () => {
	const removed: string[] = [];
	const map = new BoundedMap<string, number>({
		weightMax: 10,
		onRemoved: (key, value) => removed.push(`${key}${value}`),
	});
	map.set("a", 1, 4);
	map.set("b", 1, 4);
	map.set("a", 2, 4);
	map.set("c", 1, 6);

	expect([...map.keys()]).toEqual(["a", "c"]);
	map.set("c", 2, 11);
	expect([...map.values()]).toEqual([2]);

	map.clear();
	expect({ removed, size: map.size }).toEqual({ removed: ["a1", "b1", "c1", "a2"], size: 0 });
});
