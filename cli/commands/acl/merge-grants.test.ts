import { expect, test } from "vitest";
import { updateGrants } from "./merge-grants.ts";

test.each([
	[false, ["new"]],
	[true, ["old", "new"]],
])("named policies replace the current ones, unless they are merged (%s)", (merges, names) => {
	const changes = { specified: { Policies: [{ Name: "new" }] }, appended: {} };
	const rules = { shouldMerge: () => merges, keepsUnmentioned: true };
	expect(updateGrants({ Policies: [{ Name: "old" }] }, changes, rules).Policies?.map(({ Name }) => Name)).toEqual(
		names,
	);
});
