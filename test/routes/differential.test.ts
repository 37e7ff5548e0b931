import { expect, test } from "vitest";
import { compareWithTraefik, isBasicCombination, readManualRows } from "./differential/comparison.ts";

// Each difference between Traefik and disco must be listed in docs/internals/proxying.md.

const seen = compareWithTraefik(isBasicCombination);

test("the manual lists exactly the differences that occur", () => {
	expect(new Set(readManualRows())).toEqual(seen);
});
