import { expect, test } from "vitest";
import { parseEnvFile } from "./env-file.ts";
import { interpolate } from "./variables.ts";

// test/docker/compose-files.test.ts compares all forms with the results of Docker Compose.

const none = () => undefined;

test("quickly refuses variables that repeat each other", () => {
	const found = new Map<string, string>();
	const letters = [..."abcdefghijkl"];
	const text = letters
		.map((letter, index) => `${letter}=${`$${letters[index - 1] ?? "{x:-x}"}`.repeat(10)}`)
		.join("\n");
	expect(() => parseEnvFile(text, none, found)).toThrow("exceeds 131072 characters");
});

test("refuses more than 20 levels of nested defaults", () => {
	const nested = (levels: number) => `${"$".concat("{A:-").repeat(levels)}x${"}".repeat(levels)}`;
	expect(interpolate(nested(20), none)).toBe("x");
	expect(() => interpolate(nested(22), none)).toThrow("deeper than 20 levels");
	expect(() => interpolate(nested(100_000), none)).toThrow("deeper than 20 levels");
});

test.each([
	["A=1\nB C=2", "line 2: invalid variable name"],
	['A=1\n\nB="x', "line 3: unterminated quoted value"],
	["=x", "line 1: the name before = is missing"],
])("%j: %s", (text, message) => {
	expect(() => parseEnvFile(text, none, new Map())).toThrow(message);
});
