import { trimEndMatching, trimMatching } from "../../../lib/text/index.ts";

/**
 * Splits a string into lowercase words, at separators and where the case changes: `HTTPServer2` becomes `http` and
 * `server2`.
 */
export function splitWords(text: string): string[] {
	return text
		.replace(/(\p{Ll}|\d)(\p{Lu})/gu, "$1_$2")
		.replace(/(\p{Lu})(\p{Lu}\p{Ll})/gu, "$1_$2")
		.split(/[\s_-]+/)
		.filter((word) => word !== "")
		.map((word) => word.toLowerCase());
}

/**
 * Removes the separators between words and capitalizes the first letter of each word. The other letters stay unchanged.
 */
export function camelCase(text: string): string {
	const separator = /[\s_-]/;
	const withoutTrailing = trimEndMatching(text, separator);
	const middle = trimMatching(withoutTrailing, separator);
	const leadingSeparators = withoutTrailing.slice(0, withoutTrailing.length - middle.length);
	const trailingSeparators = text.slice(withoutTrailing.length);

	const parts = middle.split(/[\s_-]+/).map((part) => {
		const [first = "", ...rest] = part;
		return first.toUpperCase() + rest.join("");
	});
	return leadingSeparators + parts.join("") + trailingSeparators;
}

/** Swaps upper and lower case. */
export function swapCase(text: string): string {
	return [...text]
		.map((letter) => (/\p{Lu}|\p{Lt}/u.test(letter) ? letter.toLowerCase() : letter.toUpperCase()))
		.join("");
}
