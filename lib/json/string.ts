import type { Steps } from "../async/steps.ts";
import { DiscoError } from "../errors.ts";
import type { Position } from "./number.ts";
import { stepLength, unexpectedCharacterError, unexpectedEof } from "./reader.ts";

const quote = 0x22;
const backslash = 0x5c;
/**
 * V8 copies slices of a string up to this length. A longer slice refers to the original string, and keeps all of it in
 * memory.
 */
const copiedLengthMax = 12;
/** Length of the longest escape, `\uXXXX`. */
const escapeLengthMax = 6;

/**
 * Reads the string at the position. If the string is too long to read without a pause, it returns undefined without
 * advancing, and the caller must use `readLongString`.
 */
export function readString(reader: Position): string | undefined {
	const { text } = reader;
	const start = reader.at + 1;
	const plainRunEnd = findPlainEnd(text, start);
	const end = text.charCodeAt(plainRunEnd) === quote ? plainRunEnd : findPieceEnd(reader, start);
	if (text.charCodeAt(end) !== quote) return undefined;

	reader.at = end + 1;

	// Only a short string without escapes is sliced directly, because a longer slice would keep the whole text in memory.
	if (end - start < copiedLengthMax && plainRunEnd === end) return text.slice(start, end);
	return unescapeLiteral(text.slice(start - 1, end + 1));
}

/**
 * Matches a run of characters that need no unescaping. For long runs this is several times faster than a loop, so
 * `findPlainEnd` switches to it after the first few characters.
 */
const plainRunPattern = new RegExp(`[ !#-[\\]-\\uffff]{0,${stepLength - copiedLengthMax}}`, "y");

/** Returns the position of the next quote, backslash or control character, but at most `start + stepLength`. */
function findPlainEnd(text: string, start: number): number {
	for (let end = start; end < start + copiedLengthMax; end++) {
		const code = text.charCodeAt(end);
		// The negated comparison also stops at the end of the text, where `code` is NaN.
		if (code === quote || code === backslash || !(code >= 0x20)) return end;
	}

	plainRunPattern.lastIndex = start + copiedLengthMax;
	plainRunPattern.test(text);
	return plainRunPattern.lastIndex;
}

/** Reads the string at the position in pieces of about `stepLength` characters, and pauses between them. */
export function* readLongString(reader: Position): Steps<string> {
	const pieces: string[] = [];
	for (let start = reader.at + 1; ; ) {
		const end = findPieceEnd(reader, start);
		reader.at = end + 1;
		pieces.push(unescapeLiteral(`"${reader.text.slice(start, end)}"`));
		if (reader.text.charCodeAt(end) === quote) return pieces.join("");
		start = end;
		yield;
	}
}

/**
 * Returns where the piece of a string that begins at `start` ends: at the closing quote or, if that is more than
 * `stepLength` away, at an earlier position that is not inside an escape.
 */
function findPieceEnd(reader: Position, start: number): number {
	const { text } = reader;
	let limit = start + stepLength;

	for (let end = findPlainEnd(text, start); ; end++) {
		const code = text.charCodeAt(end);
		if (Number.isNaN(code)) throw unexpectedEof();
		if (code === quote) return end;

		// Once the piece is long enough, cut it at the limit or before the next escape.
		if (end >= limit || (code === backslash && end >= start + stepLength)) return end;

		if (code === backslash) {
			// Move the limit beyond this escape, and skip the escaped character, which may be a quote.
			limit = Math.max(limit, end + escapeLengthMax);
			end++;
		} else if (code < 0x20) {
			reader.at = end;
			throw unexpectedCharacterError(reader, "in string literal");
		}
	}
}

/** Unescapes a quoted string literal. The result is a copy, not a slice of the input. */
function unescapeLiteral(literal: string): string {
	try {
		const parsed: unknown = JSON.parse(literal);
		return String(parsed);
	} catch {
		throw new DiscoError("JSON_INVALID", `invalid escape in string literal ${literal}`);
	}
}
