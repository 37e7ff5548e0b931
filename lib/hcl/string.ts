import type { Steps } from "../async/steps.ts";
import type { Cursor } from "./cursor.ts";

const escapes: Readonly<Record<string, string>> = {
	a: "\u0007",
	b: "\b",
	f: "\f",
	n: "\n",
	r: "\r",
	t: "\t",
	v: "\v",
	"\\": "\\",
	'"': '"',
};

/** Reads a string in double quotes. `${...}` is kept unchanged, including quotes and newlines inside it. */
export function* takeHclString(cursor: Cursor): Steps<string> {
	const start = cursor.position();
	cursor.skip(1);

	let value = "";
	for (;;) {
		if (cursor.isPauseDue()) yield;
		value += cursor.take(/[^"\\\n$]+/y) ?? "";

		const character = cursor.peek();
		if (character === '"') {
			cursor.skip(1);
			return value;
		}

		if (character === "" || character === "\n") throw cursor.fail("the string has no closing quote", start);
		if (character === "\\") value += takeEscape(cursor);
		else if (cursor.at("${")) value += yield* takeInterpolation(cursor);
		else value += cursor.skip(1);
	}
}

function takeEscape(cursor: Cursor): string {
	const at = cursor.position();
	const letter = cursor.peek(1);
	const unescaped = escapes[letter];
	if (unescaped !== undefined) {
		cursor.skip(2);
		return unescaped;
	}

	const octal = cursor.take(/\\[0-7]{3}/y);
	if (octal !== undefined) return String.fromCodePoint(Number.parseInt(octal.slice(1), 8));

	const hex = cursor.take(/\\(?:x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8})/y);
	const codePoint = hex === undefined ? Number.NaN : Number.parseInt(hex.slice(2), 16);
	if (Number.isNaN(codePoint) || codePoint > 0x10ffff) {
		throw cursor.fail(describeUnknownEscape(cursor), at);
	}
	return String.fromCodePoint(codePoint);
}

/**
 * Returns the message for an unknown escape at the cursor. The usual cause is a Windows path with single backslashes.
 */
export function describeUnknownEscape(cursor: Cursor): string {
	if (/[\r\n]/.test(cursor.peek(1))) return "the line ends with a backslash; use \\\\ for a backslash";
	return `unknown escape "\\${cursor.peek(1)}"; use \\\\ for a backslash`;
}

/** Reads from `${` to the brace that closes it. */
function* takeInterpolation(cursor: Cursor): Steps<string> {
	const start = cursor.position();
	let text = cursor.skip(2);
	let openBraces = 1;

	while (openBraces > 0) {
		if (cursor.isPauseDue()) yield;
		text += cursor.take(/[^{}]+/y) ?? "";
		const brace = cursor.skip(1);
		if (brace === "") throw cursor.fail('"${" has no closing brace', start);
		openBraces += brace === "{" ? 1 : -1;
		text += brace;
	}
	return text;
}
