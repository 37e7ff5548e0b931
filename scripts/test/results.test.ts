import { expect, it } from "vitest";
import { type FileResult, judge } from "./results.ts";

const test = (state: "passed" | "failed" | "skipped" | "pending", mayRetry = false) => ({ name: "t", state, mayRetry });
const run = (result: Partial<FileResult>, exitCode = 0) => ({
	files: ["a.test.ts"],
	results: [{ file: "a.test.ts", seconds: 1, isBroken: false, tests: [test("passed")], ...result }],
	exitCode,
});

it("counts passed tests and permitted skips", () => {
	const outcome = judge(run({ tests: [test("passed"), test("skipped")] }), true);
	expect(outcome).toEqual({ passed: 1, failures: [], skipped: ["a.test.ts > t"] });
});

it.each([
	["a failed test", run({ tests: [test("failed")] }, 1), "a.test.ts > t"],
	["a test that did not end", run({ tests: [test("pending")] }), "a.test.ts > t"],
	["a skip that is not permitted", run({ tests: [test("skipped")] }), "was skipped"],
	["a test with a second attempt", run({ tests: [test("passed", true)] }), "second attempt"],
	["a file that did not run", run({ file: "b.test.ts" }), "did not run"],
	["a file without tests", run({ tests: [] }), "has no tests"],
	["a failed hook", run({ isBroken: true }), "outside of its tests"],
	["an error after the tests", run({}, 1), "exit status 1"],
])("fails for %s", (_, lane, failure) => {
	expect(judge(lane, false).failures).toEqual([expect.stringContaining(failure)]);
});
