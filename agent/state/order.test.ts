import fc from "fast-check";
import { expect, it } from "vitest";
import { byteOrderKey, compositeKey } from "./byte-order.ts";
import { OrderedMap } from "./ordered-map.ts";
import { PrefixMap } from "./prefix-map.ts";

const text = fc.string({
	unit: fc.constantFrom("a", "/", "\0", "\u0001", "é", "\ud7ff", "\ue000", "\uffff", "\u{10000}", "\u{10ffff}"),
	maxLength: 6,
});
const order = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0);
const byteOrder = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b));

it("keys order as their UTF-8 bytes, and prefixes stay prefixes", () => {
	fc.assert(
		fc.property(text, text, (a, b) => {
			expect(order(byteOrderKey(a), byteOrderKey(b))).toBe(byteOrder(a, b));
			expect(byteOrderKey(a).startsWith(byteOrderKey(b))).toBe(a.startsWith(b));
		}),
	);
});

it("composite keys order by their parts and begin alike only when the parts are the same", () => {
	fc.assert(
		fc.property(text, text, text, text, (a, b, c, d) => {
			expect(order(compositeKey(a, b), compositeKey(c, d))).toBe(byteOrder(a, c) || byteOrder(b, d));
			expect(compositeKey(a, b).startsWith(compositeKey(c))).toBe(a === c);
		}),
	);
});

it("an ordered map's clone keeps what it had", () => {
	fc.assert(
		fc.property(fc.array(text), fc.array(text), fc.array(text), (before, added, removed) => {
			const map = new OrderedMap<string>();
			for (const key of before) map.set(key, key);
			const clone = map.clone();
			for (const key of added) map.set(key, `${key} new`);
			for (const key of removed) map.delete(key);
			expect([...clone.values()]).toEqual([...new Set(before)].sort(order));
		}),
	);
});

it("an ordered map with several levels finds and overwrites its entries, but not those of its clones", () => {
	const keys = Array.from({ length: 3_000 }, (_, number) => String(number * 7)).sort(order);
	const map = new OrderedMap<number>(undefined, (value) => value);
	const clones = [1, 2, 3].map((round) => {
		for (const key of keys) map.set(key, 10);
		for (const key of keys) map.set(key, round);
		return map.clone();
	});
	for (const [at, clone] of clones.entries()) expect(keys.filter((key) => clone.get(key) !== at + 1)).toEqual([]);
	expect(["", "1", "a"].map((key) => map.get(key))).toEqual([undefined, undefined, undefined]);
	expect(map.sizeBytes).toBe(3 * keys.length);
	map.check();
});

it("an ordered map gives away the entries below a prefix, and keeps the others", () => {
	// Many short keys, so that the trees have several levels.
	const digits = fc.integer({ min: 0, max: 99_999 }).map(String);
	fc.assert(
		fc.property(fc.integer({ min: 0, max: 9_000 }), digits, fc.array(digits), (count, prefix, later) => {
			const map = new OrderedMap<string>();
			const keys = Array.from({ length: count }, (_, number) => String(number * 7)).sort(order);
			for (const key of keys) map.set(key, key);

			const clone = map.clone();
			const start = prefix.slice(0, later.length % 4);
			const taken = map.takePrefixed(start);
			const isInside = (key: string) => key.startsWith(start);
			expect([...taken.values()]).toEqual(keys.filter(isInside));
			expect(taken.size).toBe(keys.filter(isInside).length);
			expect(taken.last()).toBe(keys.findLast(isInside));

			const left = new Set(keys.filter((key) => !isInside(key)));
			for (const key of later) {
				if (left.delete(key)) map.delete(key);
				else map.set(key, key);
				if (!map.has(key)) continue;
				left.add(key);
				taken.set(key, "only here");
			}

			expect([...map.values()]).toEqual([...left].sort(order));
			expect([...clone.values()]).toEqual(keys);
			for (const each of [map, taken, clone]) each.check();
		}),
		{ numRuns: 25 },
	);
});

it("a prefix map finds every prefix of a key", () => {
	fc.assert(
		fc.property(fc.array(text), fc.array(text), text, (prefixes, gone, key) => {
			const map = new PrefixMap<string>();
			for (const prefix of prefixes) map.set(prefix, prefix);
			for (const prefix of gone) map.delete(prefix);
			const found: string[] = [];
			map.forEachPrefixOf(key, (value) => found.push(value));
			const left = [...new Set(prefixes)].filter((prefix) => !gone.includes(prefix));
			expect(found.sort()).toEqual(left.filter((prefix) => key.startsWith(prefix)).sort());
			expect(map.size).toBe(left.length);
		}),
	);
});
