import { expect, it } from "vitest";
import { redactedStatus, type Status } from "./status.ts";

it("redacts every text that can quote a secret", () => {
	const statusWith = (Text: string): unknown => ({
		Failing: [{ Dependency: Text, Text }],
		Templates: [{ WaitsFor: [{ Dependency: Text, Text }], Dependencies: [Text], Error: Text }],
		Balancer: { Problems: [Text], Causes: [{ Text }], Routes: [{ Problems: [Text] }] },
	});

	expect(redactedStatus(statusWith("hush") as Status, () => "hidden")).toEqual(statusWith("hidden"));
});
