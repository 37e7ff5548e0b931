/**
 * Builds keys for ordered tables. JavaScript compares strings by UTF-16 code unit, but the API guarantees UTF-8 byte
 * order, so keys are mapped to strings that natively sort in that order. The mapping is one-to-one and works unit by
 * unit, so a prefix of a key remains a prefix.
 */

const needsMapping = /[\ud800-\uffff]/;
const needsEscaping = /[\0\ud800-\uffff]/;

/**
 * Returns a key that sorts like the UTF-8 bytes of `text`. UTF-8 sorts by code point. So does UTF-16, except that
 * surrogates (U+10000 and above) sort below U+E000-U+FFFF, so this function swaps those two ranges. Nearly all strings
 * contain neither and are returned unchanged.
 */
export function byteOrderKey(text: string): string {
	if (!needsMapping.test(text)) return text;

	let mapped = "";
	for (let at = 0; at < text.length; at++) {
		const unit = text.charCodeAt(at);
		if (unit < 0xd800) mapped += String.fromCharCode(unit);
		else mapped += String.fromCharCode(unit < 0xe000 ? unit + 0x2000 : unit - 0x800);
	}
	return mapped;
}

/**
 * Returns a key of several parts that sorts by the first part, then the second, and so on. Parts may contain any
 * character: the separator is NUL NUL, and a NUL inside a part is followed by U+0001.
 */
export function compositeKey(...parts: readonly string[]): string {
	let key = "";
	for (const part of parts)
		key += `${needsEscaping.test(part) ? byteOrderKey(part).replaceAll("\0", "\0\u0001") : part}\0\0`;
	return key;
}

/**
 * Returns a flat copy of a string, for use as a search key. V8 stores a substring, such as the key in a request, as a
 * reference to the whole string, and has to leave compiled code for every comparison with it.
 */
export function flatCopy(text: string): string {
	return [text.slice(0, 1), text.slice(1)].join("");
}

/**
 * Folds the case of a name or ID. As in Consul, the names and IDs of nodes, services and checks are case-insensitive.
 */
export function foldCase(name: string): string {
	return name.toLowerCase();
}
