import fc from "fast-check";
import { expect, it } from "vitest";
import { parseFirstJson, readJson } from "./index.ts";
import { stepLength } from "./reader.ts";

const part = fc.constantFrom("a", "é", "😀", "\\\\", '\\"', "\\n", "\\u00e9", "\\ud83d\\ude00", "\\u005c", "u");

it("reads a long string like JSON.parse, wherever its pieces end", () => {
	fc.assert(
		fc.property(fc.integer({ min: 0, max: 24 }), fc.array(part, { maxLength: 12 }), (before, parts) => {
			const literal = `"${"x".repeat(stepLength - before)}${parts.join("")}"`;
			expect(parseFirstJson(`{${literal}:${literal}}`)).toEqual(new Map([[JSON.parse(literal), JSON.parse(literal)]]));
		}),
		{ numRuns: 500 },
	);
});

it("pauses in a string that has only escapes", () => {
	const text = `"${"\\n".repeat(5 * stepLength)}"`;
	expect([...readJson({ text, at: 0 })].length).toBeGreaterThanOrEqual(9);
});

it.each([
	["\n", 'invalid character "\\n" in string literal'],
	['\\q"', "invalid escape"],
	["", "unexpected EOF"],
])("refuses %j at the end of a long string", (end, message) => {
	expect(() => parseFirstJson(`"${"x".repeat(3 * stepLength)}${end}`)).toThrow(message);
});
