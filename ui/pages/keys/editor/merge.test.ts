import { expect, it } from "vitest";
import { merge } from "./merge.ts";

const base = "a\r\nb\r\nc\r\nd";

it.each([
	["changes in different lines", base, "A\r\nb\r\nc\r\nd", "a\r\nb\r\nc\r\nD", "A\r\nb\r\nc\r\nD"],
	["the same change", base, "A", "A", "A"],
	["changes in neighbouring lines", "a\nb\n", "A\nb\n", "a\nB\n", undefined],
	["a change of one side", base, base, "a", "a"],
	["two changes of one address", "10.0.0.5", "10.0.1.5", "10.0.0.9", undefined],
	["different texts at the end", "a\n", "a\nb", "a\nc", undefined],
	["different texts in an empty value", "", "a\n", "b\n", undefined],
	["a line that occurs twice", "x\n1\nx\n1\nx\n", "x\n2\nx\n1\nx\n", "x\n3\nx\n1\nx\n", undefined],
])("merges %s", (_, original, mine, theirs, merged) => {
	expect(merge(original, mine, theirs)).toBe(merged);
});

it("merges a value with 150,000 lines", () => {
	const lines = "a\nb\n".repeat(75_000);
	expect(merge(lines, `first\n${lines}`, `${lines}last\n`) === `first\n${lines}last\n`).toBe(true);
});
