/**
 * Builds keys for ordered tables. JavaScript compares strings by UTF-16 code unit, but the API guarantees UTF-8 byte
 * order, so keys are mapped to strings that natively sort in that order. The mapping replaces each code unit with
 * exactly one other, so prefix searches still work on the mapped keys.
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
		// Move the surrogates (0xd800-0xdfff) to the top of the range, and 0xe000-0xffff down into the gap.
		else mapped += String.fromCharCode(unit < 0xe000 ? unit + 0x2000 : unit - 0x800);
	}
	return mapped;
}

/**
 * Returns a key of several parts that sorts by the first part, then the second, and so on. Each part ends with two
 * NULs, so `compositeKey(a)` is a prefix of `compositeKey(a, b)`. Parts may contain any character, because a NUL inside
 * a part is escaped as NUL U+0001.
 */
export function compositeKey(...parts: readonly string[]): string {
	let key = "";
	for (const part of parts) {
		const escaped = needsEscaping.test(part) ? byteOrderKey(part).replaceAll("\0", "\0\u0001") : part;
		key += `${escaped}\0\0`;
	}
	return key;
}

/**
 * Returns a copy of a string that is contiguous in memory, for use as a search key. V8 stores a substring, such as the
 * key in a request, as a reference into the original string. Comparing such a string takes a slow path in V8's runtime,
 * and a search makes many comparisons.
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
