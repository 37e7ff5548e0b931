import { withoutEnd, withoutEnds } from "../../../lib/text/index.ts";

/**
 * Splits a string into lowercase words, at separators and where the case changes: `HTTPServer2` becomes `http` and
 * `server2`.
 */
export function words(text: string): string[] {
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
	const start = withoutEnd(text, separator);
	const middle = withoutEnds(start, separator);
	const before = start.slice(0, start.length - middle.length);
	const after = text.slice(start.length);

	const parts = middle.split(/[\s_-]+/).map((part) => {
		const [first = "", ...rest] = part;
		return first.toUpperCase() + rest.join("");
	});
	return before + parts.join("") + after;
}

/** Swaps upper and lower case. */
export function swapCase(text: string): string {
	return [...text]
		.map((letter) => (/\p{Lu}|\p{Lt}/u.test(letter) ? letter.toLowerCase() : letter.toUpperCase()))
		.join("");
}
