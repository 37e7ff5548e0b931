import { expect, test } from "vitest";
import { OrderedMap } from "./ordered-map.ts";

const sorted = (model: ReadonlyMap<string, number>) => [...model].sort(([a], [b]) => (a < b ? -1 : 1));

test("a map and its clones keep their content while keys are read, written and deleted repeatedly", () => {
	let seed = 1;
	const below = (limit: number) => {
		seed = (seed * 48_271) % 0x7fff_ffff;
		return seed % limit;
	};

	const map = new OrderedMap<number>();
	const model = new Map<string, number>();
	let key = "";

	const change = (value: number, setPercent: number) => {
		if (below(2) === 0) key = String(below(4_000));
		if (below(100) < setPercent) {
			map.set(key, value);
			model.set(key, value);
		} else if (map.delete(key) !== model.delete(key)) return false;
		return map.get(key) === model.get(key);
	};

	for (let round = 0; round < 30; round++) {
		const [clone, before] = [map.clone(), sorted(model)];
		// The tree grows to three levels, and shrinks again.
		const results = Array.from({ length: 3_000 }, (_, step) => change(step, round % 15 < 5 ? 80 : 0));
		expect(results).not.toContain(false);
		const prefix = key.slice(0, 2);
		const inside = sorted(model).filter(([each]) => each.startsWith(prefix));
		expect(map.listByPrefix(prefix)).toEqual(inside.map(([, value]) => value));
		if (round % 2 === 0) {
			map.takePrefixed(prefix);
			for (const [each] of inside) model.delete(each);
		}
		expect(map.get(key)).toBe(model.get(key));
		map.check();
		expect(map.size).toBe(model.size);
		expect([...map.entries()].join()).toBe(sorted(model).join());
		expect([...clone.entries()].join()).toBe(before.join());
	}
});
