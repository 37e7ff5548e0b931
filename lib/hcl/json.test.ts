import fc from "fast-check";
import { expect, test } from "vitest";
import { parseConfig, parseJsonConfig, plainValue } from "./index.ts";

test("gives what JSON.parse gives", () => {
	fc.assert(
		fc.property(fc.dictionary(fc.string(), fc.jsonValue()), (value) => {
			const text = JSON.stringify(value, null, 1);
			expect(JSON.stringify(plainValue(parseJsonConfig(text, "f.json")))).toEqual(JSON.stringify(JSON.parse(text)));
		}),
	);
});

test("the content decides between HCL and JSON, not the name", () => {
	expect(plainValue(parseConfig('{"a": [1]}', "config"))).toEqual({ a: [1] });
	expect(plainValue(parseConfig("a = 1", "c.json"))).toEqual({ a: 1 });
	expect(plainValue(parseConfig("", "c.json"))).toEqual({});
	expect(() => parseConfig('"a": 1', "c.JSON")).toThrow('c.JSON:1:1: expected "{", found \'"\'');
});

test.each<[string, string]>([
	["", 'f.json:1:1: expected "{", found the end of the file'],
	["{", "f.json:1:2: expected a key in double quotes, found the end of the file"],
	['{"a" 1}', 'f.json:1:6: expected ":" after the key "a", found "1"'],
	['{"a": 1,}', 'f.json:1:9: expected a key in double quotes, found "}"; delete the comma before it'],
	['{"a": 01}', 'f.json:1:7: expected a value, found "0"'],
	['{"a": 1}\n x', 'f.json:2:2: expected the end of the file, found "x"'],
	['{"a": [1 2]}', 'f.json:1:10: expected "," or "]", found "2"'],
	['{"a": "\\q"}', 'f.json:1:8: unknown escape "\\q"; use \\\\ for a backslash'],
	['{"a": "b', "f.json:1:7: the string has no closing quote"],
	['{"a": "b\tc"}', 'f.json:1:9: the string contains the character "\\t", which JSON allows only as an escape'],
	['{"a": 1} // x', 'f.json:1:10: expected the end of the file, found "/"'],
	[
		'{ // x\n"a": 1}',
		'f.json:1:3: expected a key in double quotes, found "/"; JSON has no comments: delete it, or use HCL',
	],
])("error of %j", (text, message) => {
	expect(() => parseJsonConfig(text, "f.json")).toThrow(expect.objectContaining({ code: "CONFIG_SYNTAX", message }));
});
