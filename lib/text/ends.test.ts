import { expect, it } from "vitest";
import { trimEndMatching, trimMatching } from "./index.ts";

it.each([
	["", ""],
	["///", ""],
	["a", "a"],
	["//a//b//", "a//b"],
])("removes slashes at the ends of %j", (text, expected) => {
	expect(trimMatching(text, /\//)).toBe(expected);
});

it("keeps the start if only the end is meant, and long runs inside the text", () => {
	const long = `/a${"/".repeat(1_000_000)}b`;
	expect(trimEndMatching(`${long}//`, /\//)).toBe(long);
});
