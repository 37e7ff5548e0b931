import { expect, it } from "vitest";
import { parseVariables } from "./env-entries.ts";

const parse = (line: string) => parseVariables(`# settings\nFIRST="one\ntwo"\n${line}\n`, { HOME: "/home/me" });

it.each([
	["KEY=ab$hush9", "uses a variable that is not set"],
	['KEY="ab$hush9"', "uses a variable that is not set"],
	[`KEY=ab\${hush9}`, "uses a variable that is not set"],
	[`KEY=\${hush:-a}$hush`, "uses a variable that is not set"],
	["KEY=$2b$12$hush", "uses a variable that is not set"],
	["KEY=ab${hush", "malformed"],
	[`KEY=ab\${9hush}`, "malformed"],
	[`KEY=ab\${hush?hush}`, "required"],
	['KEY="ab"hush', "continues after its closing quote"],
	["KEY='ab'hush=1", "continues after its closing quote"],
	['KEY="hush', "unterminated quoted value"],
	["hush+hush=", "invalid variable name"],
])("refuses %s, and names the line but no part of the value", (line, problem) => {
	expect(() => parse(line)).toThrow(new RegExp(`^(?!.*hush)line 4: .*${problem}`));
});

it.each([
	["KEY=ab$$cd", "ab$cd"],
	["KEY=ab$HOME", "ab/home/me"],
])("warns that %s is stored as %s", (line, value) => {
	const { variables, warnings } = parse(line);
	expect(variables.get("KEY")).toBe(value);
	expect(warnings).toEqual([
		expect.stringMatching(/^line 4: \$NAME or \$\$ in the value of KEY was replaced; to keep/),
	]);
});

it("warns about a line without a value, and does not print it", () => {
	expect(parse("hush").warnings).toEqual([expect.stringMatching(/^(?!.*hush)line 4: skipped/)]);
});

it.each([
	["KEY='ab$cd9$$' # note", "ab$cd9$$"],
	["KEY=5$ or $5#1", "5$ or $5#1"],
	[`KEY=\${HOME}/\${FIRST}`, "/home/me/one\ntwo"],
	[`KEY=\${UNSET:-default}\${UNSET:+other}`, "default"],
	[`KEY=\${UNSET:-}`, ""],
])("reads %s without a message", (line, value) => {
	const { variables, warnings } = parse(line);
	expect([variables.get("KEY"), warnings]).toEqual([value, []]);
});
