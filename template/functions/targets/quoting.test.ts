import { execFileSync } from "node:child_process";
import { parseEnv } from "node:util";
import { describe, expect, it } from "vitest";
import { parse as parseYaml } from "yaml";
import { findQuoteFunction, quotes } from "./quoting.ts";

const texts = [
	...[
		"",
		"plain",
		"cost $5 $HOME $(id) `id`",
		'say "hi"',
		"it's",
		"C:\\new\\",
		"a # b ; c",
		"  around  ",
		"größe 服务 😀",
	],
	...[
		"one\n[admin]\nroot = yes",
		"tab\tbell\u0007",
		"100 %s",
		"a: b",
		"- a",
		"yes",
		"\u2028\u0085\ufeff",
		"'\"",
		"\\n'",
	],
];

/** Parses the quoted text with the target's own parser, which must return the original text. */
const readers: Readonly<Record<string, (quoted: string) => unknown>> = {
	json: JSON.parse,
	yaml: (quoted) => (parseYaml(`a: ${quoted}\nb: 1`) as { readonly a: unknown }).a,
	dotenv: (quoted) => parseEnv(`A=${quoted}\nB=1`)["A"],
	shell: (quoted) => execFileSync("sh", ["-c", `printf %s ${quoted}`], { encoding: "utf8" }),
};

describe("quoteFor", () => {
	for (const [target, read] of Object.entries(readers)) {
		it(`${target} reads every text as it was`, () => {
			for (const text of texts) expect(read(findQuoteFunction(target)(text)), text).toBe(text);
		});
	}

	it("never starts another line in formats in which a line ends a value", () => {
		for (const target of ["haproxy", "ini", "systemd", "compose", "prometheus", "zone"]) {
			for (const text of [...texts, "a\r\nb", "a\nb"]) expect(findQuoteFunction(target)(text)).not.toContain("\n");
		}
	});

	it.each([
		["haproxy", 'a "$b" \\ \n', '"a \\"\\$b\\" \\\\ \\n"'],
		["nginx", 'a "$b" \\', '"a \\"$' + '{dollar}b\\" \\\\"'],
		["ini", " a\r\n[b]\n", "a [b]"],
		["systemd", 'a "b" 5% \n', '"a \\"b\\" 5%% \\n"'],
		["compose", 'a "$b"', '"a \\"\\$b\\""'],
		["docker", 'a "$b"', 'a "$b"'],
		["prometheus", 'a "b" \\ \n', '"a \\"b\\" \\\\ \\n"'],
		["zone", 'a "b" é', '"a \\"b\\" \\195\\169"'],
		["zone", "x".repeat(256), `"${"x".repeat(255)}" "x"`],
	])("%s: %j", (target, text, wanted) => expect(findQuoteFunction(target)(text)).toBe(wanted));

	it("refuses values that a target cannot represent", () => {
		expect(() => quotes.docker("a\nb")).toThrow("line breaks");
		expect(() => quotes.dotenv("'\"`")).toThrow("three kinds of quotes");
		for (const target of ["ini", "compose", "dotenv", "docker"] as const) {
			expect(() => quotes[target]("a\udcff")).toThrow("not UTF-8 text");
		}
		expect(() => findQuoteFunction("word")).toThrow('unknown target "word"; valid targets are compose, docker');
	});
});
