import { expect, it } from "vitest";
import { detectLanguage, tokenize } from "./tokens.ts";

it.each([
	["json", '"port": 80, "on": true', ['key "port"', "number 80", 'key "on"', "word true"]],
	["yaml", "- a.b: 'x' # y", ["key a.b", "string 'x'", "comment # y"]],
	["yaml", "url: http://x#y", ["key url"]],
	["hcl", 'service "web" { port = 80 } // x', ["key service", 'string "web"', "key port", "number 80", "comment // x"]],
	["toml", "[a.b]", ["key [a.b]"]],
	["toml", 'name = "a \\" b" # c', ["key name", 'string "a \\" b"', "comment # c"]],
	["properties", "db.url = x", ["key db.url"]],
	["text", "a = 1", []],
] as const)("colours %s: %s", (language, line, expected) => {
	expect(tokenize(line, language).map(({ from, to, kind }) => `${kind} ${line.slice(from, to)}`)).toEqual(expected);
});

it.each([
	["a.yml", "{}", "yaml"],
	["a", ' {"b": 1}', "json"],
	["a", "b: 1", "yaml"],
	["v1.2", "http://x", "text"],
	["a.JSON", "", "json"],
])("%s with %s is %s", (key, value, language) => {
	expect(detectLanguage(key, value)).toBe(language);
});
