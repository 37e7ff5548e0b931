import { bytesOfText, isEscapedByte } from "./bytes.ts";
import { isPrintable } from "./format/quote.ts";
import { replaceCharacters } from "./format/replace-characters.ts";

const htmlEscapes: Readonly<Record<string, string>> = {
	'"': "&#34;",
	"'": "&#39;",
	"&": "&amp;",
	"<": "&lt;",
	">": "&gt;",
	"\0": "\ufffd",
};

/** Escapes a string for use in HTML. */
export function escapeHtml(text: string): string {
	return text.replace(/["'&<>\0]/g, (character) => htmlEscapes[character] ?? character);
}

const jsEscapes: Readonly<Record<string, string>> = {
	"\\": "\\\\",
	"'": "\\'",
	'"': '\\"',
	"<": "\\u003C",
	">": "\\u003E",
	"&": "\\u0026",
	"=": "\\u003D",
};

/** Escapes a string for use between quotes in JavaScript. */
export function escapeJs(text: string): string {
	return replaceCharacters(text, /[\\'"<>&=]|[^ -~]/gu, (character) => {
		const code = character.codePointAt(0) ?? 0;
		const needsNoEscape = isPrintable(character) || isEscapedByte(code);
		return jsEscapes[character] ?? (needsNoEscape ? character : `\\u${upperHex(code, 4)}`);
	});
}

/**
 * Escapes a string for use in a URL query: a space becomes `+`, and all other bytes except letters, digits and `-_.~`
 * become `%XX`.
 */
export function escapeQuery(text: string): string {
	return replaceCharacters(text, /[^\w.~-]/gu, (character) =>
		character === " " ? "+" : Array.from(bytesOfText(character), (byte) => `%${upperHex(byte, 2)}`).join(""),
	);
}

function upperHex(code: number, digits: number): string {
	return code.toString(16).toUpperCase().padStart(digits, "0");
}
