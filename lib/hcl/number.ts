import type { Cursor } from "./cursor.ts";
import type { ConfigNode } from "./node.ts";

/** Reads a decimal, hexadecimal (`0x1f`), octal (`0600` is 384) or floating-point number, optionally with a minus. */
export function takeNumber(cursor: Cursor): ConfigNode {
	const at = cursor.position();
	// Take the whole word, so that an error can quote it (`10s`). A minus belongs to it only in an exponent.
	const text = cursor.take(/-?\d[\w.+]*(?:(?<=[eE])-\w*)?/y) ?? cursor.skip(1);
	const value = parseNumber(text);
	if (value === undefined) throw cursor.fail(`${text} is not a number; put a string in quotes: "${text}"`, at);
	return { kind: "number", value, text, at };
}

function parseNumber(text: string): number | undefined {
	const negative = text.startsWith("-");
	const digits = negative ? text.slice(1) : text;

	let value: number;
	if (/^0[xX][0-9a-fA-F]+$/.test(digits)) value = Number.parseInt(digits.slice(2), 16);
	else if (/^0[0-7]+$/.test(digits)) value = Number.parseInt(digits, 8);
	else if (/^(?:0|[1-9]\d*)$/.test(digits) || /^\d+(?:\.\d+)?(?:[eE][-+]?\d+)?$/.test(digits)) {
		// A leading zero means octal, so an integer such as 089 is invalid.
		if (/^0\d+$/.test(digits)) return undefined;
		value = Number(digits);
	} else return undefined;

	return negative ? -value : value;
}
