import { expect, test } from "vitest";
import { compareWithTraefik, isBasicCombination, readManualRows } from "./differential/comparison.ts";

// Tests the combinations of request path and backend that differential.test.ts leaves out.

const seen = compareWithTraefik((combination) => !isBasicCombination(combination));

test("the manual lists the differences of the other combinations", () => {
	expect(readManualRows()).toEqual(expect.arrayContaining([...seen]));
});
