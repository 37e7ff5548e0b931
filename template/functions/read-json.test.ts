import fc from "fast-check";
import { expect, it } from "vitest";
import { withoutPause } from "../../lib/steps.ts";
import { readJsonValue } from "./read-json.ts";

const blanks = " ".repeat(40_000);

function outcome(text: string): unknown {
	try {
		return withoutPause(readJsonValue(text));
	} catch {
		return "refused";
	}
}

it("reads long texts like short ones", () => {
	const deep = `${"[".repeat(300)}${"]".repeat(300)}`;
	const odd = [
		"-0",
		"1e999",
		"9".repeat(30),
		"9".repeat(400),
		'"\\ud83d"',
		'{"a":1,"a":2}',
		"[{},{}]",
		"1 2",
		"01",
		"[1,]",
		"",
		deep,
	];
	for (const text of odd) expect(outcome(text + blanks), text).toEqual(outcome(text));
	fc.assert(
		fc.property(fc.json(), fc.nat(), (text, at) => {
			for (const tried of [text, text.slice(0, at % text.length) + text.slice((at % text.length) + 1)])
				expect(outcome(tried + blanks)).toEqual(outcome(tried));
		}),
	);
});

it("returns a map of its own for each empty object, because templates can change maps", () => {
	const [one, other] = withoutPause(readJsonValue(`[{},{}]${blanks}`)) as unknown[];
	expect(one).not.toBe(other);
});
