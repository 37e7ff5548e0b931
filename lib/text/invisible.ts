/**
 * Characters that a terminal hides, shows as a space, or interprets: control characters, byte-order marks, zero-width
 * characters, text direction marks, unusual spaces, and lone surrogates.
 */
const invisiblePattern =
	/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000\u115f\u1160\u3164\uffa0]/gu;

const shortEscapes: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/**
 * Returns a message in which every invisible character is replaced by an escape such as `\ufeff`. Line feeds and tabs
 * are kept, because they are part of the layout; use `quoteText` for a value inside a message.
 */
export function showInvisible(text: string): string {
	return text.replace(invisiblePattern, (character) =>
		/[\n\t]/.test(character) ? character : escapeCharacter(character),
	);
}

/**
 * Escapes line breaks and control characters, so that foreign text cannot forge a line or control the terminal. Every
 * program prints such text through this function.
 */
export function oneLine(text: string): string {
	return text.replace(invisiblePattern, escapeCharacter);
}

/** Returns a value in double quotes, with every invisible character, quote and backslash escaped: `"8080\r"`. */
export function quoteText(text: string): string {
	const inside = text.replaceAll("\\", "\\\\").replaceAll('"', '\\"');
	return `"${inside.replace(invisiblePattern, escapeCharacter)}"`;
}

/** `quoteShort` truncates values to this many characters. */
const quotedLengthMax = 512;

/**
 * Like `quoteText`, but truncates the value. Use it for excerpts from a file, which can be as long as the file itself.
 */
export function quoteShort(text: string): string {
	return text.length <= quotedLengthMax ? quoteText(text) : `${quoteText(text.slice(0, quotedLengthMax))}...`;
}

function escapeCharacter(character: string): string {
	const code = character.codePointAt(0) ?? 0;
	if (code > 0xffff) return `\\u{${code.toString(16)}}`;
	return shortEscapes[character] ?? (code < 0x80 ? `\\x${hex(code, 2)}` : `\\u${hex(code, 4)}`);
}

function hex(code: number, digits: number): string {
	return code.toString(16).padStart(digits, "0");
}
