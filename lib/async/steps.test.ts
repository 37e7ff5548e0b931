import fc from "fast-check";
import { expect, it } from "vitest";
import { flatMapInSteps, sortedInSteps, withoutPause } from "./steps.ts";

const texts = fc
	.tuple(fc.nat(5_000), fc.array(fc.string({ unit: "binary" }), { minLength: 1 }))
	.map(([count, some]) => Array.from({ length: count }, (_, at) => `${some[at % some.length]}${(at * 7919) % 1000}`));

it("sorts like an array", () => {
	fc.assert(
		fc.property(texts, (all) => {
			expect(withoutPause(sortedInSteps(all)).join("\n")).toBe([...all].sort().join("\n"));
		}),
		{ numRuns: 30 },
	);
});

it("maps like an array", () => {
	const numbers = Array.from({ length: 3_000 }, (_, at) => at);
	const make = (number: number) => Array(number % 3).fill(number);
	expect(withoutPause(flatMapInSteps(numbers, make))).toEqual(numbers.flatMap(make));
});

it("pauses only in long lists", () => {
	const pauses = (count: number) => {
		const all = Array.from({ length: count }, (_, at) => String((at * 7919) % count));
		return [[...sortedInSteps(all)].length > 0, [...flatMapInSteps(all, (text) => [text])].length > 0];
	};
	expect(pauses(1_000)).toEqual([false, false]);
	expect(pauses(5_000)).toEqual([true, true]);
});
