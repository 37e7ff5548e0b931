import { expect, test } from "vitest";
import type { GlobDialect } from "../text/glob.ts";
import { childEnvironment, type EnvironmentFilter, passAllVariables } from "./environment.ts";

const variables = Object.entries({ PATH: "/bin", HOME: "/h", k: "kv", SECRET_X: "s", "db/host": "h" });
const added = [["A", "x"]] as const;

test.each<[string, GlobDialect, Partial<EnvironmentFilter>, Record<string, string>]>([
	["all", "go", {}, { ...Object.fromEntries(variables), A: "x" }],
	["pristine drops all but the added ones", "go", { pristine: true, custom: ["B=1"] }, { A: "x", B: "1" }],
	["allow", "go", { allow: ["PATH", "SECRET_?"] }, { PATH: "/bin", SECRET_X: "s", A: "x" }],
	["a star of Go does not match a slash", "go", { allow: ["db*"] }, { A: "x" }],
	["a star of a shell matches a slash", "shell", { allow: ["db*"] }, { "db/host": "h", A: "x" }],
	["classes", "go", { allow: ["[A-H]*"] }, { HOME: "/h", A: "x" }],
	[
		"deny beats allow",
		"go",
		{ allow: ["*", "*/*"], deny: ["SECRET_*"] },
		{ PATH: "/bin", HOME: "/h", k: "kv", "db/host": "h", A: "x" },
	],
	[
		"custom variables come last, are not filtered and not expanded",
		"go",
		{ custom: ["k=$HOME=x", "N", "A=y"], deny: ["*", "*/*"] },
		{ k: "$HOME=x", N: "", A: "y" },
	],
])("%s", (_, globs, filter, expected) => {
	const all = childEnvironment({ variables, added, filter: { ...passAllVariables, ...filter }, globs });
	expect(Object.fromEntries(all)).toEqual(expected);
});

test("the last of several variables with the same name counts", () => {
	const twice = [...variables, ["k", "own"] as const];
	expect(childEnvironment({ variables: twice, filter: passAllVariables, globs: "go" }).get("k")).toBe("own");
});
