import { isEscapedByte } from "../bytes.ts";
import { replaceCharacters } from "./replace-characters.ts";

/** Characters whose escape is a single letter. */
const letterEscapes: ReadonlyMap<string, string> = new Map([
	["\x07", "\\a"],
	["\b", "\\b"],
	["\f", "\\f"],
	["\n", "\\n"],
	["\r", "\\r"],
	["\t", "\\t"],
	["\v", "\\v"],
	["\\", "\\\\"],
]);

/** The characters that `quote` escapes. The second pattern applies if the output must be ASCII. */
const needsEscape = /["\\]|[^ \p{L}\p{M}\p{N}\p{P}\p{S}]/gu;
const needsEscapeInAscii = /["\\]|[^ -~]/gu;

/**
 * Returns whether Go considers the character printable: letters, marks, numbers, punctuation, symbols and the ASCII
 * space.
 */
export function isPrintable(character: string): boolean {
	return character === " " || /^[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(character);
}

/** Returns the string as a Go literal in double quotes. With `ascii`, all non-ASCII characters are escaped (`%+q`). */
export function quote(text: string, ascii = false): string {
	const escaped = replaceCharacters(text, ascii ? needsEscapeInAscii : needsEscape, (character) =>
		character === '"' ? '\\"' : escapeCharacter(character, ascii),
	);
	return `"${escaped}"`;
}

/** Returns a code point as a Go character literal; an invalid one becomes U+FFFD. */
export function quoteRune(code: number | bigint, ascii = false): string {
	const character = runeText(code);
	return `'${character === "'" ? "\\'" : escapeCharacter(character, ascii)}'`;
}

/** Returns the character of a code point; U+FFFD if the code point is invalid. */
export function runeText(code: number | bigint): string {
	const valid = code >= 0 && code <= 0x10ffff && !(code >= 0xd800 && code <= 0xdfff);
	return valid ? String.fromCodePoint(Number(code)) : "\ufffd";
}

/** Returns whether the string can be written between backquotes unchanged. */
export function canBackquote(text: string): boolean {
	for (const character of text) {
		const code = character.codePointAt(0) ?? 0;
		const isControl = (code < 0x20 && character !== "\t") || code === 0x7f;
		const isByteOrderMark = code === 0xfeff;
		const isSurrogate = code >= 0xd800 && code <= 0xdfff;
		if (character === "`" || isControl || isByteOrderMark || isSurrogate) return false;
	}
	return true;
}

function escapeCharacter(character: string, ascii: boolean): string {
	const code = character.codePointAt(0) ?? 0;
	const letter = letterEscapes.get(character);
	if (letter !== undefined) return letter;
	if (isPrintable(character) && (!ascii || code < 0x80)) return character;

	// A byte that is not valid UTF-8 is stored as the code unit 0xDC00 + byte (see ../bytes.ts).
	if (isEscapedByte(code)) return `\\x${hex(code - 0xdc00, 2)}`;
	if (code < 0x20 || code === 0x7f) return `\\x${hex(code, 2)}`;
	if (code >= 0xd800 && code <= 0xdfff) return "\\ufffd";
	return code < 0x10000 ? `\\u${hex(code, 4)}` : `\\U${hex(code, 8)}`;
}

function hex(code: number, digits: number): string {
	return code.toString(16).padStart(digits, "0");
}

/** Formats a character as Go does in errors (`%#U`): `U+00E9 'é'`. */
export function describeRune(character: string): string {
	const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
	return `U+${code}${isPrintable(character) ? ` '${character}'` : ""}`;
}
