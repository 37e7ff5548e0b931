import { expect, it } from "vitest";
import { type LiteralArguments, parseCommandLine } from "./late-options.ts";

const flags = { cas: { kind: "bool", usage: "" }, token: { kind: "string", usage: "" } } as const;
const two: LiteralArguments = (words) => words.length <= 2;

function parse(line: string, literal?: LiteralArguments) {
	const warnings: string[] = [];
	const definition = { flags, ...(literal === undefined ? {} : { literal }) };
	const { values, rest } = parseCommandLine(line.split(" "), definition, (text) => warnings.push(text));
	return { values, rest: rest.join(" "), warnings };
}

it.each([
	["key -cas", undefined, { cas: true }, "key"],
	["a -token t b -", undefined, { token: "t" }, "a b -"],
	["-- -a -cas", undefined, {}, "-a -cas"],
	["key -5", two, {}, "key -5"],
	["key -Xmx1g", two, {}, "key -Xmx1g"],
	["key --", two, {}, "key --"],
	["key -5 -cas", two, { cas: true }, "key -5"],
	["key -cas value", two, { cas: true }, "key value"],
	["key -cas -- -token", two, { cas: true }, "key -token"],
	["-- key -cas", two, {}, "key -cas"],
	["-cas prefix ls -token -- -l", "command", { cas: true }, "prefix ls -token -- -l"],
] as const)("reads %s", (line, literal, values, rest) => {
	expect(parse(line, literal)).toEqual({ values, rest, warnings: [] });
});

it("warns without the value if a word that looks like an option stays an argument", () => {
	const { rest, warnings } = parse("key -token=SECRET", two);
	expect([rest, warnings]).toEqual(["key -token=SECRET", [expect.stringMatching(/^-token is treated as an argument/)]]);
});

it("refuses a mistyped option instead of using it as a value", () => {
	expect(() => parse("key -cas -tokn=t", two)).toThrow("did you mean -token?");
});
