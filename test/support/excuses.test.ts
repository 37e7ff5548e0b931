import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentedLimits, knownIssues } from "./excuses.ts";

const entries = readFileSync("docs/reference/known-issues.md", "utf8").match(/^- \*\*.+/gm) ?? [];

test.each(Object.entries(knownIssues))("the excuse '%s' has one entry in the known issues", (_, text) => {
	expect(entries.filter((entry) => entry.includes(text))).toHaveLength(1);
});

test.each(Object.entries(documentedLimits))("the excuse '%s' is a limit in the reference", (_, { page, text }) => {
	expect(readFileSync(page, "utf8")).toContain(text);
});

// The compiler checks the excuses in code. A test that avoids a fault altogether names it in a comment.
test("comments name only known issues that exist", () => {
	const named = ["test", "agent/sim"]
		.flatMap((dir) => readdirSync(dir, { recursive: true, encoding: "utf8" }).map((file) => join(dir, file)))
		.filter((path) => /\.(ts|mjs)$/.test(path))
		.flatMap((path) => readFileSync(path, "utf8").match(/(?<=known\sissue ")[^"]+/g) ?? []);

	expect(named).not.toEqual([]);
	expect(Object.keys(knownIssues)).toEqual(expect.arrayContaining(named));
});
