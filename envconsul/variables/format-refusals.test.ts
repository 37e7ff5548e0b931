import { expect, test } from "vitest";
import { formatVariables, type VariableFormat, variableFormats } from "./format.ts";

// format.test.ts needs other programs, so it is not part of `npm test`.

test("systemd: a dollar sign is escaped", () => {
	expect(formatVariables(new Map([["A", "$B"]]), "systemd").toString()).toBe('A="\\$B"\n');
});

test.each<[string, VariableFormat, string, string | Uint8Array, RegExp]>([
	["a name with a slash", "shell", "db/host", "x", /variable "db\/host" cannot be written as shell.*-sanitize/],
	["a name that begins with a digit", "dotenv", "1st", "x", /its name begins with a digit; rename the key/],
	["a name with a blank", "docker", "a b", "x", /its name contains whitespace, = or #; use -sanitize/],
	["a name that would set another variable", "docker", "PATH=/tmp:", "x", /its name contains/],
	["a name that would be a comment", "docker", "#A", "x", /its name contains/],
	["a line break", "docker", "A", "a\nb", /variable "A" cannot be written as docker: it contains a line break/],
	["a carriage return", "dotenv", "A", "a\rb", /variable "A" .*carriage returns/],
	["every kind of quotes and a line break", "dotenv", "A", "'`\"\n", /variable "A" .*it needs quoting, but/],
	["bytes", "json", "A", Uint8Array.of(255), /variable "A" .*not UTF-8/],
])("refused: %s as %s", (_, format, name, value, message) => {
	expect(() => formatVariables(new Map([[name, value]]), format)).toThrow(message);
});

test.each(variableFormats)("%s refuses NUL and names the variable", (format) => {
	for (const value of ["a\0b", Uint8Array.of(1, 0)]) {
		expect(() => formatVariables(new Map([["BAD", value]]), format)).toThrow('variable "BAD" has a NUL byte');
	}
});
