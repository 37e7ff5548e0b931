import { expect, it } from "vitest";
import { chooseThread, reliefs } from "./thread-choice.ts";

const threadsOf = (...each: [load: number, size: number][]) => each.map(([load, size], at) => ({ load, size, at }));
const chosen = (...each: [number, number][]) => chooseThread(threadsOf(...each), 10)?.at;
const pairs = (cores: number, ...loads: number[]) =>
	[...reliefs(threadsOf(...loads.map((load): [number, number] => [load, 8])), cores)].map(
		([from, to]) => `${from.at}>${to.at}`,
	);

it("fills one thread after the other, and then all evenly", () => {
	expect(chosen()).toBeUndefined();
	expect(chosen([0.5, 9], [0, 0])).toBe(0);
	expect(chosen([0.5, 10], [0, 0], [0, 0])).toBe(1);
	expect(chosen([0, 12], [0, 11], [0, 13])).toBe(1);
});

it("gives a busy thread no connection unless all are busy", () => {
	expect(chosen([0.7, 1], [0.1, 50])).toBe(1);
	expect(chosen([0.7, 5], [1, 4])).toBe(1);
});

it("finds another helper for each thread without time, as long as there are cores", () => {
	expect(pairs(8, 0.8, 0, 0)).toEqual([]);
	expect(pairs(8, 1, 1, 0, 0, 0)).toEqual(["0>2", "1>3"]);
	expect(pairs(8, 1, 0, 0.3)).toEqual(["0>2"]);
	expect(pairs(3, 1, 1, 0, 0)).toEqual(["0>2"]);
	expect(pairs(2, 1, 0.7, 0, 0)).toEqual([]);
	expect(reliefs(threadsOf([1, 1], [0, 0]), 8).size).toBe(0);
});
