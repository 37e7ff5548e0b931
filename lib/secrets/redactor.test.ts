import { expect, test } from "vitest";
import { Redactor } from "./redactor.ts";

test("the previous value of a secret stays hidden when the current one is read again", () => {
	const redactor = new Redactor();
	for (const password of ["first-secret", "second-secret", "second-secret"]) redactor.add("a", { password });
	expect(redactor.redact("first-secret second-secret")).not.toContain("-secret");
});
