/**
 * Makes keys for ordered tables. JavaScript compares strings by UTF-16 unit, but the API promises the order of the UTF-8 bytes, so keys
 * are mapped to strings whose native order is that order. The mapping works unit by unit and is one to one, so a prefix of a key stays a
 * prefix.
 */

const needsMapping = /[\ud800-\uffff]/;
const needsEscaping = /[\0\ud800-\uffff]/;

/**
 * Returns a key that sorts like the UTF-8 bytes of `text`. UTF-8 sorts by code point, and so do UTF-16 units, except that surrogates
 * (U+10000 and above) sort below U+E000-U+FFFF: the function swaps these two ranges. Nearly all texts have neither and are returned
 * unchanged.
 */
export function byteOrderKey(text: string): string {
	if (!needsMapping.test(text)) return text;
	let mapped = "";
	for (let at = 0; at < text.length; at++) {
		const unit = text.charCodeAt(at);
		mapped += String.fromCharCode(unit < 0xd800 ? unit : unit < 0xe000 ? unit + 0x2000 : unit - 0x800);
	}
	return mapped;
}

/**
 * Returns a key of several parts that sorts by the first part, then the second, and so on. Parts may contain any character: the separator
 * is NUL NUL, and a NUL inside a part is followed by U+0001.
 */
export function compositeKey(...parts: readonly string[]): string {
	let key = "";
	for (const part of parts)
		key += `${needsEscaping.test(part) ? byteOrderKey(part).replaceAll("\0", "\0\u0001") : part}\0\0`;
	return key;
}

/**
 * Copies a text before it is searched for. V8 stores a part of a string, such as the key in a request, as a reference
 * to the whole, and leaves its compiled code for each comparison with it.
 */
export function flatCopy(text: string): string {
	return [text.slice(0, 1), text.slice(1)].join("");
}

/** Folds the case of a name or ID. Names and IDs of nodes, services and checks are compared without regard to case, as in Consul. */
export function foldCase(name: string): string {
	return name.toLowerCase();
}
