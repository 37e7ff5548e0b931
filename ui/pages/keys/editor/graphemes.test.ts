import { expect, it } from "vitest";
import { findClusterBreak } from "./graphemes.ts";

it("steps over whole visible characters, and stops at the ends", () => {
	const text = `${"x".repeat(100)}e\u0301🇫🇷`;
	expect([100, 102, 106].map((at) => findClusterBreak(text, at))).toEqual([102, 106, 106]);
	expect([106, 102, 0].map((at) => findClusterBreak(text, at, false))).toEqual([102, 100, 0]);
});
