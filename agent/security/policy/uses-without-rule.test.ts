import { expect, it } from "vitest";
import { parsePolicy } from "./parse-policy.ts";
import { compilePermissions } from "./permissions.ts";
import { usesWithoutRule } from "./uses-without-rule.ts";

it("leaves out what the policies allow by now", () => {
	const permissions = compilePermissions(
		[parsePolicy('key_prefix "a/" { policy = "write" }\noperator = "read"', "")],
		"deny",
	);
	const uses = [
		{ permission: "key:write", names: ["a/1", "b", "a/2"], hasMore: true, ages: [1, 2, 3] },
		{ permission: "key:write-prefix", names: ["a/x/", ""], hasMore: false, ages: [4, 5] },
		{ permission: "operator:read", names: [""], hasMore: false, ages: [6] },
		{ permission: "later:read", names: ["x"], hasMore: false, ages: [7] },
	];
	expect(usesWithoutRule(uses, permissions)).toEqual([
		{ permission: "key:write", names: ["b"], hasMore: true, ages: [2] },
		{ permission: "key:write-prefix", names: [""], hasMore: false, ages: [5] },
		{ permission: "later:read", names: ["x"], hasMore: false, ages: [7] },
	]);
});
