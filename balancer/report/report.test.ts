import { expect, it } from "vitest";
import type { Claim } from "../routes/labels.ts";
import { describeAllDraining } from "./report.ts";

it.each([
	[["maintenance", "maintenance"], "all instances are in maintenance"],
	[["maintenance", "passing"], "all instances are in maintenance or have weight 0"],
	[["passing"], "all instances are draining or have weight 0"],
])("explains a route whose idle instances are %j", (statuses, text) => {
	expect(
		describeAllDraining({ primary: undefined, claims: statuses.map((Status) => ({ instance: { Status } }) as Claim) }),
	).toBe(text);
});

it("does not blame the weight of a standby", () => {
	const claim = (ID: string, Status: string) => ({ instance: { ID, Node: "n1", Status, Meta: {} } }) as Claim;
	const claims = [claim("db", "maintenance"), claim("spare", "passing")];
	expect(describeAllDraining({ claims, primary: { Node: "n1", Name: "db", IsContainer: false } })).toBe(
		"db@n1 is in maintenance, and the other instances are on standby",
	);
});
