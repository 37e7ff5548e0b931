/**
 * Trims the characters that `pattern` matches from both ends of a string. A regular expression ending in `+$` would do
 * the same, but it backtracks at every character of a long run inside the string, which takes seconds for 100,000
 * spaces.
 */
export function trimMatching(text: string, pattern: RegExp): string {
	let start = 0;
	while (start < text.length && pattern.test(text.charAt(start))) start++;
	return trimEndMatching(text.slice(start), pattern);
}

/** Like `trimMatching`, but only at the end. */
export function trimEndMatching(text: string, pattern: RegExp): string {
	let end = text.length;
	while (end > 0 && pattern.test(text.charAt(end - 1))) end--;
	return text.slice(0, end);
}
