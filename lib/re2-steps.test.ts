import fc from "fast-check";
import { RE2JS } from "re2js";
import { expect, it } from "vitest";
import { findInSteps } from "./re2-steps.ts";
import { withoutPause } from "./steps.ts";

const atoms = ["a", "b", "K", "ab", "é", "😀", ".", "[^a]", "[a-k]", "\\pL", "\\d", "\\n", " ", "[^\\x00-\\x{10FFFF}]"];
const assertions = ["^", "$", "\\A", "\\z", "\\b", "\\B", "(?:)"];
const { expression } = fc.letrec<{ expression: string }>((tie) => ({
	expression: fc.oneof(
		{ maxDepth: 4 },
		fc.constantFrom(...atoms, ...assertions),
		fc.array(tie("expression"), { minLength: 2, maxLength: 3 }).map((parts) => parts.join("")),
		fc.tuple(tie("expression"), tie("expression")).map(([one, other]) => `(${one}|${other})`),
		fc
			.tuple(tie("expression"), fc.constantFrom("*", "+", "?", "*?", "{2}", "{1,3}"))
			.map(([inner, count]) => `(?:${inner})${count}`),
	),
}));
const flags = fc.constantFrom("", "(?i)", "(?m)", "(?s)", "(?ims)");
const character = fc.constantFrom("a", "b", "A", "k", "\u212a", "É", "é", "😀", "1", "_", " ", "\n");

// This also fails if a new version of re2js changes the form of its programs.
it("finds what re2js finds", () => {
	fc.assert(
		fc.property(flags, expression, fc.array(fc.array(character, { maxLength: 6 })), (flag, source, texts) => {
			const pattern = RE2JS.compile(flag + source);
			for (const text of texts.map((each) => each.join("")))
				expect(withoutPause(findInSteps(pattern, text, 5)), text).toBe(pattern.matcher(text).find());
		}),
		{ numRuns: 3000 },
	);
});

it("pauses in proportion to the paths that it follows", () => {
	const pauses = (source: string) => [...findInSteps(RE2JS.compile(source), "a".repeat(10_000), 10_000)].length;
	expect(pauses("b{500}")).toBe(1);
	expect(pauses("a{500}b")).toBeGreaterThan(400);
});
