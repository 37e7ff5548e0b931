import fc from "fast-check";
import { expect, it } from "vitest";
import { formatJson } from "./format-json.ts";

it("prints values like JSON.stringify", () => {
	fc.assert(
		fc.property(fc.jsonValue(), (value) => {
			expect(formatJson(JSON.stringify(value))).toBe(JSON.stringify(value, null, 2));
		}),
	);
});

it("keeps long numbers, line breaks and the last line as they are", () => {
	expect(formatJson('{"id":12345678901234567890,"x":1.50}\r\n', "\r\n")).toBe(
		'{\r\n  "id": 12345678901234567890,\r\n  "x": 1.50\r\n}\r\n',
	);
});
