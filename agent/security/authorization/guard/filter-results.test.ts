import { expect, test } from "vitest";
import { withView } from "./filter-results.ts";

test.each([
	[true, { value: ["a"], filteredByAcls: true }],
	[false, { value: ["a"] }],
])("only a caller with a token learns that its view is partial: %s", async (hasToken, expected) => {
	const view = { value: ["a"], isPartial: true };
	expect(await withView({ hasToken } as never, { value: ["a", "secret"] } as never, view)).toEqual(expected);
});
