import { expect, test } from "vitest";
import { parseProgress } from "./deployments.ts";
import { findMetaProblem } from "./service-meta.ts";

test.each([
	["more than 64", Object.fromEntries(Array.from({ length: 65 }, (_, at) => [`k${at}`, ""]))],
	["blank", { "": "" }],
	["Key is too long", { ["k".repeat(129)]: "" }],
	["reserved", { "consul-version": "" }],
])("Meta is refused: %s", (reason, meta) => {
	expect(findMetaProblem(meta)).toContain(reason);
});

test("other text is not taken for a deployment's record", () => {
	expect(parseProgress('{"Pending": {}}')).toBeUndefined();
});
