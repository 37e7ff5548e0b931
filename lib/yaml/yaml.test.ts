import { describe, expect, it } from "vitest";
import { plainYaml, readYaml, readYamlDocuments, type YamlOptions } from "./index.ts";

const plain = (text: string, options?: YamlOptions) =>
	JSON.parse(JSON.stringify(plainYaml(readYaml(text, options)))) as unknown;

describe("readYaml", () => {
	// Every pair was compared with gopkg.in/yaml.v2 and yaml.v3.
	it.each([
		["07:30", "07:30"],
		["22:22", "22:22"],
		["01:02:03:04:05:06", "01:02:03:04:05:06"],
		["2020-01-02", "2020-01-02"],
		["2020-01-02T10:00:00Z", "2020-01-02T10:00:00Z"],
		["010", 8n],
		["08", 8],
		["0o17", 15n],
		["0x1F", 31n],
		["-0b11", -3n],
		["1_000", 1000n],
		["9007199254740993", 9007199254740993n],
		["18446744073709551615", 18446744073709551615n],
		["18446744073709551616", 2 ** 64],
		["1e3", 1000],
		["1e999", "1e999"],
		[".5", 0.5],
		["-.inf", Number.NEGATIVE_INFINITY],
		["~", null],
		["!!str 5", "5"],
		["!!float 5", 5],
		["'5'", "5"],
		["!!binary aGk=", "hi"],
		["|\n  a\n  b", "a\nb"],
		["|\n  a\n", "a\n"],
		["|\r  a\r  b\r", "a\nb\n"],
		[">\n a\n b\n\n c\n  d\n e\n", "a b\nc\n d\ne\n"],
		["|+2\n   a\n\n", " a\n\n"],
		["a\n  b # c\n", "a b"],
		['"a \\\n  b\\x41\\ud83d\\ude00"', "a bA\u{1f600}"],
		["'a  \n\n  b'''", "a\nb'"],
		["|+\n  a", "a"],
		[">\n  a\n  ", "a\n"],
		["|\n  a\n   ", "a\n "],
		["|1\n  a\n  \n", " a\n \n"],
		["|+\n  ", ""],
		["\"a\\\n\n  b\\'\\\\'\"", "a\nb'\\'"],
		["...\na", "a"],
		["%YAML 1.1\n---\n1:30", "1:30"],
		["%TAG !y! tag:yaml.org,2002:\n---\n!y!str 5", "5"],
	])("reads %j", (text, value) => {
		expect(readYaml(text, { rules: "v2" })).toBe(value);
		expect(readYaml(text)).toBe(value);
	});

	it("reads the booleans of each version", () => {
		const text = "[yes, Off, y, true, FALSE]";
		expect(readYaml(text)).toEqual(["yes", "Off", "y", true, false]);
		expect(readYaml(text, { rules: "v2" })).toEqual([true, false, true, true, false]);
	});

	it("merges maps", () => {
		const bases = "a: &a {x: 1, k: 1}\nb: &b {k: 2, z: 2}\n";
		expect(plain(`${bases}m: {<<: *a, x: 9}`)).toHaveProperty("m", { x: 9, k: 1 });
		expect(plain(`${bases}m: {x: 9, <<: *a}`)).toHaveProperty("m", { x: 9, k: 1 });
		expect(plain(`${bases}m: {x: 9, <<: *a}`, { rules: "v2" })).toHaveProperty("m", { x: 1, k: 1 });
		for (const rules of ["v2", "v3"] as const) {
			expect(plain(`${bases}m: {<<: [*a, *b]}`, { rules })).toHaveProperty("m", { x: 1, k: 1, z: 2 });
		}
		expect(plain('"<<": 1')).toEqual({ "<<": 1 });
	});

	it("returns scalars as they are written", () => {
		expect(plain("{a: 010, b: 1.10, c: yes, d: ~}", { scalars: "source" })).toEqual({
			a: "010",
			b: "1.10",
			c: "yes",
			d: null,
		});
	});

	it("returns every document", () => {
		expect(readYamlDocuments("a\n---\nb\n...\n---\nc").length).toBe(3);
		expect(readYaml("a\n---\nb")).toBe("a");
		expect(readYamlDocuments("\ufeffa: 1\n---\n\ufeffb: 1").map(plainYaml)).toEqual([{ a: 1 }, { b: 1 }]);
		expect(readYaml("# nothing")).toBe(null);
	});

	it("lets quoted texts and flow collections continue at any column", () => {
		expect(plain('s:\n  w:\n    c: [\n"x",\n]\n    d: {\n  "k": "a\n b"\n  }\n  v: 1')).toEqual({
			s: { w: { c: ["x"], d: { k: "a b" } }, v: 1 },
		});
	});

	it.each([
		["- a: 1\n  b:\n  - x\n  -\tw\n-\n  - - z", [{ a: 1, b: ["x", "w"] }, [["z"]]]],
		["a:\n#old\n  b\nc: 1\n", { a: "b", c: 1 }],
		["a:\n  b:\n #old\n    c\n  d:\n#old\n    |\n    e\n  f: 1\n", { a: { b: "c", d: "e\n", f: 1 } }],
		["a: [cat, -, -n, -]", { a: ["cat", "-", "-n", "-"] }],
		["? a\n: b\n? c\n", { a: "b", c: null }],
		[
			"a:\nb: &x\nc: &y\n  d: 1\ne: [*x, *y, f: g, ]",
			{ a: null, b: null, c: { d: 1 }, e: [null, { d: 1 }, { f: "g" }] },
		],
		["&a k: v\n*a : w", { k: "w" }],
		['{a: 1, "b":2, c, http://d/?e: [::1]}', { a: 1, b: 2, c: null, "http://d/?e": ["::1"] }],
		["a: |\n b\n# c\nd: e#f", { a: "b\n", d: "e#f" }],
	])("reads %j", (text, value) => {
		expect(plain(text, { rules: "v2" })).toEqual(value);
	});

	it("has no inherited keys", () => {
		const value = plainYaml(readYaml("__proto__: {a: 1}")) as Record<string, unknown>;
		expect(Object.keys(value)).toEqual(["__proto__"]);
		expect(value["constructor"]).toBeUndefined();
	});

	it.each([
		["a: 1\nb: 2\na: 3", 'line 3: mapping key "a" already defined'],
		["a: *b", "line 1: unknown anchor 'b' referenced"],
		["a: &a\n  b: *a", "line 2: anchor 'a' value contains itself"],
		["<<: 5", "map merge requires map"],
		["{[a]: b}", "invalid map key"],
		["a: b\nc: [", "line 2"],
		["?\n?", 'line 2: mapping key "" already defined'],
		["a: b: c", "line 1: a value cannot contain a colon before a space"],
		["x: 1\na: b\n  c: d", "line 3: this line is indented more than the key above it"],
		["x: 1\na:b\nc: d", "line 2: expected KEY: VALUE, with a space after the colon"],
		["a:\n  - name: b\n   text: c", "line 3: the indentation of this line matches no line above it"],
		["a:\n  - b\n - c", "line 3: the indentation of this line matches no line above it"],
		["a: {{ key }} x", "line 1: the value continues after its closing quote or bracket"],
		["a: 'it's'", "line 1: the value continues after its closing quote or bracket"],
		['a: ["b" "c"]', "line 1: a comma is missing"],
		["a: [b]]", "line 1: this ] closes no bracket"],
		["a: | b", "line 1: the text after | or > must begin on the next line"],
		["a: *.example.com", "put a value that starts with * in quotes"],
		["a: - b", "line 1: a list cannot start in the line of its key"],
		["a:\n  - b\n c: d", "line 3: the indentation of this line matches no line above it"],
		["a: 'b'\nc", "line 2: expected KEY: VALUE"],
		["a: 'b''", "unterminated quoted string"],
		['"C:\\dir"', "invalid escape sequence \\d"],
		['a: "b\\"', "unterminated quoted string"],
		['a: "b\nc: d\n', "line 1: unterminated quoted string"],
		["a: [b,\nc: d\n", "line 1: this bracket is never closed"],
		["&a: b", "anchor ending in : is ambiguous"],
		["a: |\n \t\n b", "begins with a line of white space"],
		["a: |1\n  \n", "begins with a line of white space"],
		["#\n".repeat(500_001), "more than 1000000 tokens"],
		["a: @b", "a value cannot start with @"],
		["a: \u0001", "control characters are not allowed"],
		["[".repeat(1_000_000), "nested deeper than 200 levels"],
		["- ".repeat(100_000), "nested deeper than 200 levels"],
		[
			`a0: &a0 [x,x,x,x,x,x,x,x,x]\n${Array.from({ length: 12 }, (_, i) => `a${i + 1}: &a${i + 1} [${Array(9).fill(`*a${i}`).join()}]`).join("\n")}`,
			"document contains excessive aliasing",
		],
	])("refuses %.40j", (text, message) => {
		expect(() => readYaml(text)).toThrow(message);
		expect(() => readYaml(text, { name: "x.yaml" })).toThrow(/^x\.yaml, line \d+: /);
	});
});

describe("long texts", () => {
	const count = 20_000;
	const names = Array.from({ length: count }, (_, at) => `k${at}`);
	const ones = Object.fromEntries(names.map((name) => [name, 1]));

	it.each([
		["a list", names.map((name) => `- ${name}\n`).join(""), names],
		["a map", names.map((name) => `${name}: 1\n`).join(""), ones],
		["a list in brackets", `[${names.join()}]`, names],
		["a map in brackets", `{${names.map((name) => `${name}: 1`).join()}}`, ones],
		["a text without quotes", names.join("\n"), names.join(" ")],
		["a text in single quotes", `'${names.join("''")}'`, names.join("'")],
		["a text in double quotes", `"${names.join("\\t\n")}"`, names.join("\t ")],
		["a text after |", `|-\n ${names.join("\n ")}`, names.join("\n")],
		["directives", `${"%YAML 1.1\n".repeat(count)}--- a`, "a"],
	])("reads %s", (_, text, value) => {
		expect(plain(text)).toEqual(value);
	});

	it.each(["\n", "\r\n", "\r"])("skips many empty lines and comments that end with %j", (end) => {
		const gap = ["", " \t", "# c", "\t# d"]
			.map((line) => line + end)
			.join("")
			.repeat(3000);
		expect(plain(`a:${end}${gap}  b: 1${end}${gap}c: x${end}${end} \t${end} y`)).toEqual({ a: { b: 1 }, c: "x\n\ny" });
		expect(() => readYaml(`a: 1${end}${gap}b`)).toThrow("line 12002: ");
	});

	it("reads the deepest nesting", () => {
		const lists = `${"[".repeat(200)}${"]".repeat(200)}`;
		expect(JSON.stringify(plain(lists))).toBe(lists);
		const maps = Array.from({ length: 200 }, (_, at) => `${" ".repeat(at)}a:\n`).join("");
		expect(JSON.stringify(plain(maps))).toBe(`${'{"a":'.repeat(200)}null${"}".repeat(200)}`);
	});

	it("finds a control character after many others", () => {
		expect(() => readYaml(`${"\u{1f600}\n".repeat(50_000)}\u0001`)).toThrow("line 50001: control characters");
	});
});
