import { DiscoError } from "../errors.ts";
import type { Steps } from "../steps.ts";
import type { Position } from "./number.ts";
import { cutOff, stepLength, unexpected } from "./reader.ts";

const quote = 0x22;
const backslash = 0x5c;
/** V8 copies slices up to this length. */
const copiedLengthMax = 12;
/** Length of the longest escape, `\uXXXX`. */
const escapeLengthMax = 6;

/** Reads the string at the position. Returns undefined, and does not move, if it is so long that `readLongString` has to read it. */
export function readString(reader: Position): string | undefined {
	const start = reader.at + 1;
	const end = pieceEnd(reader, start);
	if (reader.text.charCodeAt(end) !== quote) return undefined;
	reader.at = end + 1;
	return unescaped(reader.text.slice(start, end));
}

/** Reads the string at the position in pieces. */
export function* readLongString(reader: Position): Steps<string> {
	const pieces: string[] = [];
	for (let start = reader.at + 1; ; ) {
		const end = pieceEnd(reader, start);
		reader.at = end + 1;
		pieces.push(unescaped(reader.text.slice(start, end)));
		if (reader.text.charCodeAt(end) === quote) return pieces.join("");
		start = end;
		yield;
	}
}

/** Returns the position of the closing quote. If that is far away, returns an earlier position that is not inside of an escape. */
function pieceEnd(reader: Position, start: number): number {
	const { text } = reader;
	let limit = start + stepLength;
	for (let end = start; ; end++) {
		const code = text.charCodeAt(end);
		if (Number.isNaN(code)) throw cutOff();
		if (code === quote) return end;
		if (end >= limit || (code === backslash && end >= start + stepLength)) return end;
		if (code === backslash) limit = Math.max(limit, end++ + escapeLengthMax);
		else if (code < 0x20) {
			reader.at = end;
			throw unexpected(reader, "in string literal");
		}
	}
}

function unescaped(written: string): string {
	// Longer slices would keep the whole text in memory.
	if (written.length < copiedLengthMax && !written.includes("\\")) return written;
	const literal = `"${written}"`;
	try {
		const parsed: unknown = JSON.parse(literal);
		return String(parsed);
	} catch {
		throw new DiscoError("JSON_INVALID", `invalid escape in string literal ${literal}`);
	}
}
