import { expect, it } from "vitest";
// @ts-expect-error The scripts have no types.
import { afterSecondAttempts, filesToRepeat } from "./second-attempts.mjs";

const output = (files: number, more = "") => `
 FAIL  |e2e| test/a.test.ts > one
 FAIL  |e2e| test/a.test.ts > two
 FAIL  |e2e| test/b.test.ts [ test/b.test.ts ]

 Test Files  ${files} failed | 103 passed (105)
      Tests  2 failed | 813 passed (815)
${more}`;

it("repeats the failed files only if they are the whole failure", () => {
	expect(filesToRepeat(output(2))).toEqual(["test/a.test.ts", "test/b.test.ts"]);
	expect(filesToRepeat(output(3))).toEqual([]);
	expect(filesToRepeat(output(2, "     Errors  1 error"))).toEqual([]);
	expect(filesToRepeat("vitest: ended by SIGKILL")).toEqual([]);
});

it("counts a step as passed only if all of its second attempts have passed", async () => {
	const first = { passed: 10, failed: 2 };
	const [passes, fails, cannotRun] = [{ failed: 0 }, { failed: 1 }, undefined].map((counts) => async () => counts);
	expect(await afterSecondAttempts(first, [passes, passes])).toEqual({ passed: 12, failed: 0 });
	for (const attempts of [[], [fails, passes], [cannotRun]])
		expect(await afterSecondAttempts(first, attempts)).toEqual(first);
});
