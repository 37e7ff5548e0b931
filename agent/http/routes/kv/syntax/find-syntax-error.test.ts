import { expect, it } from "vitest";
import { withoutPause } from "../../../../../lib/async/steps.ts";
import { findSyntaxError, type Syntax } from "./index.ts";

it.each<[Syntax, string, string | undefined]>([
	["json", '{"a": [1, 2.5e3, null], "ü": "\\u00fc"}\n', undefined],
	["json", '{\n  "a": 1,\n}', "3:1 invalid character"],
	["json", '{"ü": 1} x', "1:10 more text"],
	["json", '{"a": [1', "1:9 the text ends"],
	["json", "", "1:1 the text ends"],
	["json", '{\r\n"a" 1}', "2:5 invalid character"],
	["yaml", "a: 1\nb:\n  - x\n  - {y: 2}\n---\nc: 3\n", undefined],
	["yaml", "a: 1\nb: [1, 2\nc: 3\n", "2:"],
	["yaml", "a: 1\n\tb: 2\n", "2:1 "],
	["yaml", "a: 1\na: 2\n", "2:1 "],
	["hcl", 'service "web" {\n  port = 80 # x\n}\n', undefined],
	["hcl", "a = 1\nb = \n", "3:1 "],
	["hcl", "a = {\n", "1:5 "],
	["toml", "", undefined],
	[
		"toml",
		`# c
title = "a \\" \\u00fc" # d
"quoted key".'x y'.z = 'C:\\dir'
n = [1_000, +0x_f, 1]`,
		"4:13 ",
	],
	[
		"toml",
		`a.b = 1
a.c = [ 1.5e3, -inf, 0xfF, 0o17, 0b1, true, # comment
  1979-05-27T07:32:00Z, 1979-05-27 07:32:00.5, 1979-05-27, 07:32:00, ]
long = """
x "quoted" \\
   y"""""
raw = '''it's'''
point = { x = 1, y.z = 2 }
[t.u]
[t]
k = 1
[[list]]
a = 1
[[list]]
a = 1
[list.sub]
a = 1\r
`,
		undefined,
	],
	["toml", "a = 1\na = 2", "2:1 trying to redefine"],
	["toml", "[a]\n[b]\n[a]", "3:2 trying to redefine"],
	["toml", "a = 1\n[a.b]", "2:2 trying to redefine"],
	["toml", "[a]\nb = x", "2:5 invalid value"],
	["toml", "a = 1.2.3", "1:8 illegal character"],
	["toml", "a = 01", "1:5 illegal leading zero"],
	["toml", 'a = "x\nb = 1', "1:7 control characters"],
	["toml", 'a = "C:\\dir"', "1:9 unrecognised escape"],
	["toml", "a = [1 2]", "1:8 expected comma"],
	["toml", "a = [1,", "1:5 unfinished array"],
	["toml", "a = { b = 1, }", undefined],
	["toml", 'a = "\u{1f600}" b = 2', "1:9 each key-value declaration"],
	["toml", "= 1", "1:1 unexpected end of key"],
	["toml", "a\n", "1:2 illegal character in key"],
	["toml", "[a", "1:2 incomplete"],
	["toml", `a = ${"[".repeat(500)}`, "1:105 document contains excessively nested"],
])("%s %j: %s", (syntax, text, expected) => {
	const mistake = withoutPause(findSyntaxError(text, syntax));
	const shown = mistake && `${mistake.line}:${mistake.column} ${mistake.reason}`;
	if (expected === undefined) expect(shown).toBeUndefined();
	else expect(shown?.slice(0, expected.length)).toBe(expected);
});
