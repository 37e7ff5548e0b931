import fc from "fast-check";
import { expect, it } from "vitest";
import { readNumber } from "./number.ts";

const grammar = /^-?(?:0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?/;

it("reads what the grammar of JSON describes, with the value that JavaScript gives it", () => {
	const texts = fc.oneof(
		fc.stringMatching(/^-?\d{0,18}\.?\d{0,18}(?:[eE][+-]?\d{0,3})?,?$/),
		fc.stringMatching(/^-?[1-9]\d{0,8}\.\d{1,8}$/),
		fc.stringMatching(/^[-+.eE019]{0,6}$/),
	);
	fc.assert(
		fc.property(texts, (text) => {
			const reader = { text: `[${text}`, at: 1 };
			const [written, fraction, exponent] = grammar.exec(text) ?? [];
			const value = written === undefined ? undefined : Number(written);
			const isLong = written !== undefined && (fraction ?? exponent) === undefined && !Number.isSafeInteger(value);
			expect(readNumber(reader)).toBe(isLong ? BigInt(written) : value);
			expect(reader.at).toBe(1 + (written?.length ?? 0));
		}),
		{ numRuns: 3_000 },
	);
});
