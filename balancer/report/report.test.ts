import { expect, it } from "vitest";
import type { Claim } from "../routes/labels.ts";
import { describeAllDraining } from "./report.ts";

it.each([
	[["maintenance", "maintenance"], "all instances are in maintenance"],
	[["maintenance", "passing"], "all instances are in maintenance or have weight 0"],
	[["passing"], "all instances are draining or have weight 0"],
])("explains a route whose idle instances are %j", (statuses, text) => {
	expect(describeAllDraining({ claims: statuses.map((Status) => ({ instance: { Status } }) as Claim) })).toBe(text);
});
