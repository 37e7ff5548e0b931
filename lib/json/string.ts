import type { Steps } from "../async/steps.ts";
import { DiscoError } from "../errors.ts";
import type { Position } from "./number.ts";
import { stepLength, unexpected, unexpectedEof } from "./reader.ts";

const quote = 0x22;
const backslash = 0x5c;
/** V8 copies slices up to this length. */
const copiedLengthMax = 12;
/** Length of the longest escape, `\uXXXX`. */
const escapeLengthMax = 6;

/**
 * Reads the string at the position. If the string is too long, it returns undefined without advancing, and the caller
 * must use `readLongString`.
 */
export function readString(reader: Position): string | undefined {
	const { text } = reader;
	const start = reader.at + 1;
	const plain = plainEnd(text, start);
	const end = text.charCodeAt(plain) === quote ? plain : pieceEnd(reader, start);
	if (text.charCodeAt(end) !== quote) return undefined;

	reader.at = end + 1;
	// Longer slices would keep the whole text in memory.
	if (end - start < copiedLengthMax && plain === end) return text.slice(start, end);
	return unescapeLiteral(text.slice(start - 1, end + 1));
}

/**
 * Matches up to `stepLength` characters that need no unescaping. This is several times faster than a loop, but only for
 * long runs.
 */
const plainRun = new RegExp(`[ !#-[\\]-\\uffff]{0,${stepLength - copiedLengthMax}}`, "y");

/** Returns the position of the next quote, backslash or control character, but at most `start + stepLength`. */
function plainEnd(text: string, start: number): number {
	for (let end = start; end < start + copiedLengthMax; end++) {
		const code = text.charCodeAt(end);
		if (code === quote || code === backslash || !(code >= 0x20)) return end;
	}

	plainRun.lastIndex = start + copiedLengthMax;
	plainRun.test(text);
	return plainRun.lastIndex;
}

/** Reads the string at the position in pieces. */
export function* readLongString(reader: Position): Steps<string> {
	const pieces: string[] = [];
	for (let start = reader.at + 1; ; ) {
		const end = pieceEnd(reader, start);
		reader.at = end + 1;
		pieces.push(unescapeLiteral(`"${reader.text.slice(start, end)}"`));
		if (reader.text.charCodeAt(end) === quote) return pieces.join("");
		start = end;
		yield;
	}
}

/**
 * Returns the position of the closing quote. If that is far away, returns an earlier position that is not inside an
 * escape.
 */
function pieceEnd(reader: Position, start: number): number {
	const { text } = reader;
	let limit = start + stepLength;

	for (let end = plainEnd(text, start); ; end++) {
		const code = text.charCodeAt(end);
		if (Number.isNaN(code)) throw unexpectedEof();
		if (code === quote) return end;
		if (end >= limit || (code === backslash && end >= start + stepLength)) return end;
		if (code === backslash) limit = Math.max(limit, end++ + escapeLengthMax);
		else if (code < 0x20) {
			reader.at = end;
			throw unexpected(reader, "in string literal");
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
