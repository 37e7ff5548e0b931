import { expect, it } from "vitest";
import { listOf, number, text } from "../../../../lib/json/index.ts";
import { objectWith, parseCheckedJson } from "./checked-json.ts";

const check = listOf(objectWith({ Name: text }, { Count: number }));

it("keeps null, unknown fields and their order", () => {
	const json = '[{"New":1,"Name":"a","Count":null}]';
	expect(JSON.stringify(parseCheckedJson(json, check))).toBe(json);
});

it.each([
	["[{", "JSON_INVALID"],
	["{}", "JSON_FIELD_INVALID"],
	["[{}]", "JSON_FIELD_INVALID"],
	['[{"Name":1}]', "JSON_FIELD_INVALID"],
])("refuses %s", (json, code) => {
	expect(() => parseCheckedJson(json, check)).toThrow(expect.objectContaining({ code }));
});
