import { expect, it } from "vitest";
import { capturedValues, immutableRecord } from "./memo.ts";
import { isMutable } from "./mutability.ts";
import { anyType, mapOf, stringType, structType } from "./types.ts";
import { goSlice, Typed } from "./values.ts";

const recordType = structType("Record", { Meta: mapOf(stringType, stringType), Data: anyType });
const fixed = { Meta: { a: "b" }, Data: ["text", [1]] };
const changeable = { Data: [new Map()] };

it("finds a map wherever it is nested, and accepts everything else", () => {
	expect([["a", 1, null, [true]], goSlice(recordType, [fixed])].map(isMutable)).toEqual([false, false]);
	expect([[[new Map()]], goSlice(recordType, [fixed, changeable])].map(isMutable)).toEqual([true, true]);
});

it("keeps a record with a map out of the cache, as an element and as an outer variable", () => {
	for (const [raw, isCached] of [
		[fixed, true],
		[changeable, false],
	] as const) {
		const value = new Typed(recordType, raw);
		expect(immutableRecord(value) !== undefined).toBe(isCached);
		expect(capturedValues(["$a"], () => ({ value })) !== undefined).toBe(isCached);
	}
});

it("gives up on a value with too many parts", () => {
	let list: readonly unknown[] = ["a"];
	for (let level = 0; level < 40; level++) list = [list, list];
	expect(isMutable(goSlice(anyType, list))).toBe(true);
});
