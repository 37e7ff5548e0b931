import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { knownIssues } from "./excuses.ts";

const rows = readFileSync("docs/reference/known-issues.md", "utf8").split("\n");

test.each(Object.entries(knownIssues))("the excuse '%s' has one entry in the known issues", (_, text) => {
	expect(rows.filter((row) => row.split("|")[1]?.includes(text))).toHaveLength(1);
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
