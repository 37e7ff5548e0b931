import { expect, it } from "vitest";
import type { Problem } from "../protocol/api/problems.ts";
import { buildHeadline } from "./headline.ts";

it.each([
	[0, "A service is in maintenance"],
	[1, "A service has instances in maintenance"],
])("describes a maintenance that leaves %i of 2 instances", (Ready, headline) => {
	const problem = {
		Subject: { Kind: "service", Name: "api" },
		Code: "service-maintenance",
		Severity: "warning",
		Instances: { Ready, Total: 2 },
	} as Problem;
	expect(buildHeadline([problem], { leftOut: {}, isAllChecked: true, loss: undefined })).toBe(headline);
});
