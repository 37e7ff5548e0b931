import { char, isBlank, isLineEnd } from "./characters.ts";
import type { Cursor } from "./cursor.ts";
import { TextParts } from "./text-parts.ts";

/** The characters that can follow a backslash, and what they mean. */
const escapes: Readonly<Record<string, string>> = {
	0: "\0",
	a: "\x07",
	b: "\b",
	t: "\t",
	"\t": "\t",
	n: "\n",
	v: "\v",
	f: "\f",
	r: "\r",
	e: "\x1b",
	" ": " ",
	'"': '"',
	"'": "'",
	"/": "/",
	"\\": "\\",
	N: "\x85",
	_: "\xa0",
	L: "\u2028",
	P: "\u2029",
};

/** The escape letters that introduce a hexadecimal code point, and the number of digits for each. */
const hexEscapeLengths: Readonly<Record<string, number>> = { x: 2, u: 4, U: 8 };

/** Reads a single- or double-quoted scalar. It can continue on additional lines, at any indentation. */
export function readQuoted(cursor: Cursor): string {
	const { text, at: start } = cursor;
	const quote = cursor.code;
	const isDouble = quote === char.doubleQuote;

	let parts: TextParts | undefined;
	for (cursor.at++; ; ) {
		const from = cursor.at;
		const code = skipLiteralText(cursor, quote);
		const { at } = cursor;
		if (code === char.end) cursor.fail(start, "unterminated quoted string");
		// Inside single quotes, two quotes in a row stand for one literal quote.
		const isClosingQuote = code === quote && (isDouble || text.charCodeAt(at + 1) !== quote);
		if (isClosingQuote) {
			cursor.at++;
			return parts?.endWith(text.slice(from, at)) ?? text.slice(from, at);
		}

		// The character is a doubled single quote, a backslash or a line break.
		parts ??= new TextParts();
		if (code === quote) {
			parts.add(text.slice(from, at + 1));
			cursor.at += 2;
		} else if (code === char.backslash) parts.add(text.slice(from, at) + readEscape(cursor, start));
		else parts.add(sliceWithoutTrailingBlanks(text, from, at) + foldLineBreak(cursor, start));
	}
}

/**
 * Moves to the next character that needs handling (the quote, an escaping backslash, a line break or the end of the
 * text), and returns its code.
 */
function skipLiteralText(cursor: Cursor, quote: number): number {
	const { text } = cursor;
	for (let { at } = cursor; ; at++) {
		const code = text.charCodeAt(at);
		const isEscape = code === char.backslash && quote === char.doubleQuote;
		if (code !== quote && !isEscape && !isLineEnd(code) && code !== char.end) continue;
		cursor.at = at;
		return code;
	}
}

function sliceWithoutTrailingBlanks(text: string, from: number, to: number): string {
	let end = to;
	while (end > from && isBlank(text.charCodeAt(end - 1))) end--;
	return text.slice(from, end);
}

/**
 * Moves to the next non-empty line, and returns what joins it to the previous line: a space, or one line break for each
 * empty line in between.
 */
function foldLineBreak(cursor: Cursor, start: number): string {
	const emptyLines = skipEmptyLines(cursor, start);
	return emptyLines === 0 ? " " : "\n".repeat(emptyLines);
}

/** Moves from the end of a line to the next text, and returns the number of empty lines that it skips. */
function skipEmptyLines(cursor: Cursor, start: number): number {
	const lineEnds = cursor.skipLineEnds();
	if (cursor.isDocumentEnd && cursor.code !== char.end)
		cursor.fail(start, "unterminated quoted string before the next document");
	cursor.skipBlanks();
	return lineEnds - 1;
}

/**
 * Reads the escape sequence at the cursor and returns the text that it stands for. `start` is the position of the
 * opening quote, for error messages.
 */
function readEscape(cursor: Cursor, start: number): string {
	const { text, at } = cursor;
	const letter = text.charAt(at + 1);
	const digits = hexEscapeLengths[letter];
	cursor.at += 2;

	if (digits !== undefined) {
		const number = text.slice(at + 2, at + 2 + digits);
		const value = /^[0-9a-f]+$/i.test(number) && number.length === digits ? Number.parseInt(number, 16) : Number.NaN;
		// The comparison is negated so that it also rejects NaN.
		if (!(value <= 0x10ffff))
			cursor.fail(at, `\\${letter} must be followed by a valid code point of ${digits} hex digits`);
		cursor.at += digits;
		return String.fromCodePoint(value);
	}

	// A backslash at the end of a line joins it to the next line without a space.
	if (isLineEnd(text.charCodeAt(at + 1))) {
		cursor.at = at + 1;
		return "\n".repeat(skipEmptyLines(cursor, start));
	}

	const meaning = escapes[letter];
	if (meaning === undefined) return cursor.fail(at, `unknown escape sequence \\${letter}; use \\\\ for a backslash`);
	return meaning;
}
