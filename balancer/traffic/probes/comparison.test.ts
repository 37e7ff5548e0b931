import { expect, it } from "vitest";
import { compareProbes, type ProbeState } from "./comparison.ts";

const failingUntil = (endedAtMs: number): ProbeState => ({
	last: { State: "fails", Status: 500, Text: "GET / returns 500", DurationMs: 5 },
	...{ failures: 8, hasFailedTwice: true, sinceMs: 0, endedAtMs, failedAtMs: endedAtMs },
});
const recovered: ProbeState = {
	last: { State: "works", Status: 200, Text: "GET / returns 200", DurationMs: 5 },
	...{ failures: 0, hasFailedTwice: false, sinceMs: 60_000, endedAtMs: 60_005, failedAtMs: 50_000 },
};

it("holds only those failures against an instance that came after its sibling had recovered", () => {
	expect(compareProbes(failingUntil(55_000), [recovered])).toBeUndefined();
	expect(compareProbes(failingUntil(65_000), [recovered])).toMatchObject({ siblingWorks: true });
});
