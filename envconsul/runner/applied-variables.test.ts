import { expect, test } from "vitest";
import { AppliedVariables } from "./applied-variables.ts";
import type { DesiredVariables } from "./desired-variables.ts";

function wanted(values: Readonly<Record<string, string>>): DesiredVariables {
	const child = new Map(Object.entries(values));
	return { child, forFile: child, forCache: child, version: "" };
}

test("variables are applied when they are known and have changed", () => {
	const variables = new AppliedVariables();
	expect(variables.needsApplying(undefined)).toBe(false);
	expect(variables.needsApplying(wanted({ A: "1" }))).toBe(true);
	variables.apply(wanted({ A: "1" }));
	expect(variables.needsApplying(wanted({ A: "1" }))).toBe(false);
	expect(variables.needsApplying(wanted({ A: "2" }))).toBe(true);
	expect(variables.reasonFor(wanted({ A: "2" }))).toBe("A changed");
});

test("refused variables are not tried again before the next change", () => {
	const variables = new AppliedVariables();
	variables.apply(wanted({ A: "1" }));
	variables.reject(wanted({ A: "2" }));
	expect(variables.needsApplying(wanted({ A: "2" }))).toBe(false);
	expect(variables.needsApplying(wanted({ A: "3" }))).toBe(true);
	variables.apply(wanted({ A: "3" }));
	expect(variables.needsApplying(wanted({ A: "2" }))).toBe(true);
});

test("after a reload the same variables are applied once more, also if this request comes while others are applied", () => {
	const variables = new AppliedVariables();
	variables.setForced(true);
	variables.apply(wanted({ A: "1" }));
	expect(variables.needsApplying(wanted({ A: "1" }))).toBe(true);
	expect(variables.reasonFor(wanted({ A: "1" }))).toBe("the configuration was reloaded");
	variables.setForced(false);
	expect(variables.needsApplying(wanted({ A: "1" }))).toBe(false);
});
