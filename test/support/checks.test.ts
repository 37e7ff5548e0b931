import { expect, it } from "vitest";
import { expectChecks } from "./checks.ts";

const checker = (output: string, exitCode = 0) => ({ command: ["sh", "-c", `echo "${output}"; exit ${exitCode}`] });

it("adds up the checkers", async () => {
	await expectChecks(
		{ passed: 5, skipped: 1 },
		checker("ok\n2 passed, 0 failed"),
		checker("3 passed, 0 failed, 1 skipped"),
	);
});

it.each([
	["a failure next to enough passed cases", checker("5 passed, 1 failed")],
	["too few cases", checker("4 passed, 0 failed")],
	["too many cases", checker("6 passed, 0 failed")],
	["a skipped case", checker("5 passed, 0 failed, 1 skipped")],
	["another exit status", checker("5 passed, 0 failed", 3)],
	["an early end", checker("5 passed, 0 failed\nok    next check")],
])("fails for %s", async (_, wrong) => {
	await expect(expectChecks({ passed: 5 }, wrong)).rejects.toThrow();
});
