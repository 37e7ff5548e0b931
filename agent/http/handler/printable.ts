/** The characters of Go's `unicode.IsPrint`: letters, marks, numbers, punctuation, symbols and the ASCII space. */
const printable = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;

/** Returns whether Consul accepts the text in a path, and therefore as a key. */
export function isPrintable(text: string): boolean {
	return printable.test(text);
}
