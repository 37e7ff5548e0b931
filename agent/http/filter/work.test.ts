import fc from "fast-check";
import { expect, it } from "vitest";
import { withoutPause } from "../../../lib/steps.ts";
import { passing, stepsOf } from "../../../lib/verdicts.ts";
import { compileFilter, parseFilter, schemas } from "./index.ts";

const compiled = (text: string) => compileFilter(parseFilter(text), schemas["health-service"]);
const entry = (...outputs: readonly string[]) => ({ Checks: outputs.map((Output) => ({ Output })) });

it("keeps the same entries with pauses as a filter for each single one", () => {
	const text = 'not Checks.Output matches "a{50}b" and (Checks.Output contains "c" or Checks.Output == "")';
	const output = fc.constantFrom("", "c", `${"a".repeat(3000)}b`, `${"a".repeat(3000)}c`);
	fc.assert(
		fc.property(fc.array(fc.array(output, { maxLength: 4 })), (lists) => {
			const isKept = (outputs: readonly string[]) => !outputs.some((each) => each.endsWith("b")) && outputs.length > 0;
			const filter = compiled(text);
			expect(withoutPause(passing(lists, (outputs) => filter(entry(...outputs))))).toEqual(lists.filter(isKept));
		}),
		{ numRuns: 30 },
	);
});

it("pauses between the entries of a long list, and within an entry with many checks", () => {
	const entries = Array(50_000).fill(entry("a"));
	expect([...passing(entries, compiled('Checks.Output == "b"'))].length).toBeGreaterThan(5);
	expect([...stepsOf(compiled('Checks.Output == "b"')(entry(...Array(50_000).fill("a"))))].length).toBeGreaterThan(5);
});

it("pauses within the match of a large expression with a long text", () => {
	const steps = () => stepsOf(compiled('Checks.Output matches "a{900}b"')(entry(`${"a".repeat(4096)}b`)));
	expect([...steps()].length).toBeGreaterThan(20);
	expect(withoutPause(steps())).toBe(true);
});

it("refuses a filter that needs too much work", () => {
	// The first character matches, but the work counts as if all were compared.
	const entries = Array(40_000).fill(entry("a".repeat(2 ** 20)));
	expect(() => withoutPause(passing(entries, compiled('Checks.Output contains "a"')))).toThrow(
		"the filter needs more than 8589934592 comparisons",
	);
});
