import { describe, expect, it } from "vitest";
import { type GlobDialect, globExpression } from "./glob.ts";

describe("globs", () => {
	it.each<[GlobDialect, string, readonly string[], readonly string[]]>([
		["stars", "a*?", ["ab", "a/b", "a[x]"], ["a", "ba"]],
		["stars", "[ab].x", ["[ab].x"], ["a.x", "[ab]-x"]],
		["shell", "a*[0-9]", ["a1", "a/b/2"], ["a", "ab"]],
		["shell", "[!a]", ["b", "!"], ["a"]],
		["go", "a*", ["a", "ab"], ["a/b"]],
		["go", "?", ["a", "é", "😀"], ["/", "ab"]],
		["go", "[^a]-b", ["c-b", "/-b"], ["a-b"]],
		["go", "a-b|{1}", ["a-b|{1}"], ["a"]],
	])("%s: %s", (dialect, glob, matching, others) => {
		const matches = (text: string) => globExpression(glob, dialect).test(text);
		expect(matching.filter((text) => !matches(text))).toEqual([]);
		expect(others.filter(matches)).toEqual([]);
	});
});
