import { expect, it } from "vitest";
import { compileRe2, newRe2Budget } from "./re2.ts";

it.each([
	["^([a-z0-9-]{1,63}\\.){1,10}consul$", "web.service.consul"],
	["(?i)^[а-я\\pL]{1,255}$", "Привет"],
	["a{1000}", "a".repeat(1000)],
	["\\Qa{1000}\\E".repeat(20), "a{1000}".repeat(20)],
	["[a{1000}]".repeat(20), "{".repeat(20)],
	["\\x{1000}".repeat(20), "\u1000".repeat(20)],
	[Array.from({ length: 800 }, (_, at) => `node-${at}`).join("|"), "node-799"],
])("compiles expression %#", (pattern, text) => {
	expect(compileRe2(pattern).matcher(text).find()).toBe(true);
});

it.each([
	"a".repeat(24_577),
	"a+".repeat(8000),
	"(a)".repeat(8000),
	"a{1,}".repeat(6000),
	"a{1000}".repeat(33),
	"(abcdefghij){0,1000}".repeat(4),
	"((abcdefghij){30}){30}".repeat(4),
	"\\pL".repeat(2000),
	"(?i)".concat("[b-\\x{1e000}]".repeat(20)),
	"(?i:".concat("[b-\u{1e000}]".repeat(20), ")"),
])("refuses large expression %#", (pattern) => {
	expect(() => compileRe2(pattern)).toThrow(/more than 24576 characters/);
});

it("counts the expressions of one request together", () => {
	const budget = newRe2Budget();
	for (let count = 0; count < 24; count++) compileRe2("a{1000}", budget);
	expect(() => compileRe2("a{1000}", budget)).toThrow(/too large/);
});

it("leaves mistakes to RE2", () => {
	expect(() => compileRe2("a{99999}")).toThrow(/invalid repeat count/);
	expect(() => compileRe2("a)")).toThrow(/error parsing regexp/);
});
