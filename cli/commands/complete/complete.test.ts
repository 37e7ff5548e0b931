import { expect, it } from "vitest";
import { kv } from "../kv.ts";
import { services } from "../services.ts";
import { bashReplacements, splitLine } from "./bash-line.ts";
import { findCompletions, type NameLookup } from "./candidates.ts";

const commands = { kv: { summary: "", load: async () => kv }, services: { summary: "", load: async () => services } };
const lookUp: NameLookup = async (kind, _, options) => [
	`${kind}${options["token"] ?? ""}`,
	"-dash",
	"two\nlines",
	"\u001b[2J",
];

it.each([
	["kv get ", ["key"]],
	["kv get -token T -recurse k", ["keyT"]],
	["kv get -token ", []],
	["kv get -- -", ["-dash"]],
	["kv put a ", []],
	["kv cp a ", ["key"]],
	["services ", ["deregister", "list", "register", "weight", "service"]],
	["services api ", []],
	["services deregister -id ", ["id"]],
	["services deregister -token=T -id=i", ["-id=idT"]],
])("completes %j", async (line, expected) => {
	expect(await findCompletions(line.split(" "), commands, lookUp)).toEqual(expected);
});

it("splits a line as bash does", () => {
	expect(splitLine(String.raw`a\ b  '' "c\"\d" 'e \f`)).toEqual({ words: ["a b", "", 'c"\\d', "e \\f"], quote: "'" });
	expect(splitLine("a ").words).toEqual(["a", ""]);
});

it.each([
	["a b;$(c)*", "get a", "a", [String.raw`a\ b\;\$\(c\)\*`]],
	["host:api:80", "get host:a", "a", ["api:80"]],
	["-key=a b", "watch -key=", "", [String.raw`a\ b`]],
	["a $b", "get 'a ", "a ", ["a $b"]],
	["a $b", 'get "a ', "a ", [String.raw`a \$b`]],
	["a';b", "get 'a", "a", []],
	["a!!", 'get "a', "a", []],
])("quotes %j for the line %j", (name, line, word, expected) => {
	expect(bashReplacements([name], line, word)).toEqual(expected);
});
