import { DiscoError } from "../errors.ts";
import type { Position } from "./number.ts";

/** Number of characters that are read between two pauses. */
export const stepLength = 16 * 1024;

/**
 * Matches a run of whitespace. For long runs this is several times faster than a loop, so `skipSpace` switches to it
 * after 64 characters.
 */
const whitespaceRunPattern = /[ \n\r\t]*/y;

export function skipSpace(reader: Position): void {
	for (let count = 0; count < 64; count++) {
		const code = reader.text.charCodeAt(reader.at);
		if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return;
		reader.at++;
	}

	whitespaceRunPattern.lastIndex = reader.at;
	whitespaceRunPattern.test(reader.text);
	reader.at = whitespaceRunPattern.lastIndex;
}

export function unexpectedEof(): DiscoError {
	return new DiscoError("JSON_INVALID", "unexpected EOF");
}

/**
 * Returns the error for the character at the position. `where` describes the context in Go's words, such as "after
 * object key".
 */
export function unexpectedCharacterError(reader: Position, where: string): DiscoError {
	const character = reader.text[reader.at];
	if (character === undefined) return unexpectedEof();
	return new DiscoError("JSON_INVALID", `invalid character ${JSON.stringify(character)} ${where}`);
}
