import { bytesOfText, bytesToText, joinTexts } from "./bytes.ts";
import { runeText } from "./format/quote.ts";

/** The character codes of the single-letter escapes, such as `\n`. */
const escapes: ReadonlyMap<string, number> = new Map([
	["a", 7],
	["b", 8],
	["f", 12],
	["n", 10],
	["r", 13],
	["t", 9],
	["v", 11],
	["\\", 92],
]);

/** Returns the value of a Go string literal in double quotes or backquotes; undefined if the literal is invalid. */
export function unquote(literal: string): string | undefined {
	if (literal.startsWith("`")) return literal.slice(1, -1).replaceAll("\r", "");
	if (/^"[^"\\\n\ud800-\udfff]*"$/.test(literal)) return literal.slice(1, -1);

	const parts: string[] = [];
	const end = literal.length - 1;
	for (let at = 1; at < end; ) {
		const character = readCharacter(literal, at, '"');
		if (character === undefined || character.next > end) return undefined;
		parts.push(character.isByte ? bytesToText(Uint8Array.of(character.code)) : runeText(character.code));
		at = character.next;
	}

	return joinTexts(parts);
}

/** Returns the code point of a character literal, or the reason why the literal is invalid. */
export function unquoteCharacter(literal: string): number | { readonly reason: string } {
	const character = readCharacter(literal, 1, "'");
	if (character === undefined) return { reason: "invalid syntax" };
	if (literal.slice(character.next) !== "'") return { reason: `malformed character constant: ${literal}` };
	return character.code;
}

type Character = {
	readonly code: number;
	/** The offset after the character or escape. */
	readonly next: number;
	/** Whether `code` is a single non-ASCII byte rather than a code point. */
	readonly isByte: boolean;
};

/**
 * Reads one character or escape (see "Rune literals" in the Go specification). In a string, `\x` and octal escapes
 * stand for bytes, while `\u` and `\U` stand for code points.
 */
function readCharacter(literal: string, at: number, quote: string): Character | undefined {
	const first = literal[at];
	if (first === undefined || first === quote || first === "\n") return undefined;

	if (first !== "\\") {
		const code = literal.codePointAt(at) ?? 0;
		// This range of lone surrogates stands for bytes that are not valid UTF-8 (see bytes.ts).
		const isByte = code >= 0xdc80 && code <= 0xdcff;
		return isByte
			? { code: bytesOfText(first)[0] ?? 0, next: at + 1, isByte }
			: { code, next: at + (code > 0xffff ? 2 : 1), isByte };
	}

	const letter = literal[at + 1] ?? "";
	const simple = letter === quote ? quote.charCodeAt(0) : escapes.get(letter);
	if (simple !== undefined) return { code: simple, next: at + 2, isByte: false };

	const asByte = true;
	const asCodePoint = false;
	if (letter === "x") return readDigits(literal, at + 2, 2, 16, asByte);
	if (letter === "u") return readDigits(literal, at + 2, 4, 16, asCodePoint);
	if (letter === "U") return readDigits(literal, at + 2, 8, 16, asCodePoint);
	return readDigits(literal, at + 1, 3, 8, asByte);
}

/** Reads the `count` digits of a numeric escape, which stand for a byte or for a code point. */
function readDigits(literal: string, at: number, count: number, radix: 8 | 16, isByte: boolean): Character | undefined {
	const digits = literal.slice(at, at + count);
	const digitsPattern = radix === 8 ? /^[0-7]+$/ : /^[0-9a-fA-F]+$/;
	if (digits.length < count || !digitsPattern.test(digits)) return undefined;

	const code = Number.parseInt(digits, radix);
	const isSurrogate = code >= 0xd800 && code <= 0xdfff;
	const isValid = isByte ? code <= 0xff : code <= 0x10ffff && !isSurrogate;
	return isValid ? { code, next: at + count, isByte: isByte && code >= 0x80 } : undefined;
}
