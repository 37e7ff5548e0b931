import { expect, it } from "vitest";
import { ValueLimitError, walkable } from "./value-size.ts";
import { Typed } from "./values.ts";

const copies = (count: number, item: unknown) => Array.from({ length: count }, () => item);
const nest = (levels: number, inner: unknown = 0): unknown => (levels === 0 ? inner : [nest(levels - 1, inner)]);
const typed = (raw: unknown) => new Typed(undefined as never, raw);

/** Returns a list that counts as exactly 5,000,000 values, if each of its 1,000 shared parts counts as 4,999. */
const atLimit = (part: unknown) => [...copies(1_000, part), ...copies(999, 0)];

it.each<[string, unknown]>([
	["numbers", copies(4_998, 0)],
	["nil", copies(4_998, null)],
	["text", "x".repeat(64 * 4_998)],
	["text of a named type", typed("x".repeat(64 * 4_998))],
	["records", [...copies(249, {}), ...copies(18, true)]],
	["a map", new Map(copies(4_998, 0).map((value, at) => [`key${at}`, value]))],
])("accepts 5,000,000 values that consist of %s, and not one more", (_, part) => {
	const list = atLimit(part);
	expect(walkable(list as never) === list).toBe(true);
	expect(() => walkable([...list, 0] as never)).toThrow('(limit "values")');
});

it("limits the length of a text only inside a list or map, and stops at the first part that is too much", () => {
	// V8 does not allocate the characters of a repeated text until they are read.
	const text = typed("x".repeat(64 * 5_000_000));
	expect(() => walkable(text as never)).not.toThrow();
	expect(() => walkable([text, nest(1_001)] as never)).toThrow('(limit "values")');
});

it("accepts 1,000 levels, and not one more", () => {
	expect(() => walkable(nest(1_000) as never)).not.toThrow();
	expect(() => walkable(nest(1_001) as never)).toThrow('(limit "valueDepth")');
});

it("counts the levels of a shared list at each place where it is used", () => {
	const shared = [nest(499), 0];
	expect(() => walkable([shared, nest(499, shared)] as never)).not.toThrow();
	expect(() => walkable([shared, nest(500, shared)] as never)).toThrow('(limit "valueDepth")');
});

it("refuses a map that contains itself", () => {
	const map = new Map<string, unknown>();
	expect(() => walkable(map.set("self", map) as never)).toThrow(ValueLimitError);
});

it("measures a large list once, however often it is used", () => {
	let walks = 0;
	const shared = Object.assign(copies(100, 0), {
		forEach(visit: (item: unknown) => void) {
			walks++;
			copies(100, 0).forEach(visit);
		},
	});
	walkable(copies(50, shared) as never);
	expect(walks).toBe(1);
});
