import { expect, test } from "vitest";
import { formatVariables, variableFormats } from "./format.ts";
import { parseVariables } from "./parse-variables.ts";

const values = ["", " a ", "it's", "'", '"hi"', "'a' \"b\"", "$A `b` \\n\\", "a#b=c", "ü\u2028"];

test.each(variableFormats)("reads back what was written as %s", (format) => {
	const all = format === "docker" ? values : [...values, "two\nB=lines\n"];
	const variables = new Map(all.map((value, at) => [`V${at}`, value]));

	expect(parseVariables(formatVariables(variables, format), format)).toEqual(variables);
	expect(parseVariables(formatVariables(new Map(), format), format)).toEqual(new Map());
});

test("reads back bytes that are not UTF-8", () => {
	const variables = new Map([["A", Buffer.from([0xff, 0x27])]]);
	expect(parseVariables(formatVariables(variables, "shell"), "shell")).toEqual(variables);
});

test.each(variableFormats)("does not guess the variables of another file in %s", (format) => {
	for (const text of ["# comment\nA=1\n", "A=1", "null", '{"A": 1}'])
		expect(parseVariables(Buffer.from(text), format)).toBeUndefined();
});
