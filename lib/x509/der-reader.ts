/** One element of the Distinguished Encoding Rules (ITU-T X.690). */
export interface DerElement {
	/** The first octet, which identifies the element's type. */
	readonly tag: number;
	readonly content: Uint8Array;
	/** The whole element, with its tag and length. */
	readonly bytes: Uint8Array;
}

/**
 * The most octets that an element's length may take up. More could only describe an input that does not fit in memory.
 */
const lengthOctetsMax = 4;

/** Splits bytes into consecutive elements. Throws if the last element is incomplete. */
export function derElements(bytes: Uint8Array): readonly DerElement[] {
	const found: DerElement[] = [];
	for (let at = 0; at < bytes.length; ) {
		const { start, end } = findContentRange(bytes, at);
		found.push({ tag: bytes[at] ?? 0, content: bytes.subarray(start, end), bytes: bytes.subarray(at, end) });
		at = end;
	}
	return found;
}

/** Returns the elements nested in an element, or an empty list if it is undefined. */
export function childrenOf(element: DerElement | undefined): readonly DerElement[] {
	return element === undefined ? [] : derElements(element.content);
}

/** Returns where the content of the element at position `at` starts and ends. */
function findContentRange(bytes: Uint8Array, at: number): { readonly start: number; readonly end: number } {
	// A first length octet below 0x80 is the length itself. Otherwise its low bits give the number of length octets that
	// follow. 0x80 means an indefinite length, which DER forbids, so it also stands in for a missing octet.
	const first = bytes[at + 1] ?? 0x80;
	const octets = first < 0x80 ? 0 : first & 0x7f;
	let length = first < 0x80 ? first : 0;
	for (let index = 0; index < octets; index++) length = length * 256 + (bytes[at + 2 + index] ?? 0);

	const start = at + 2 + octets;
	const isIndefinite = first === 0x80;
	if (isIndefinite || octets > lengthOctetsMax || start + length > bytes.length)
		throw new Error("it is incomplete or damaged");
	return { start, end: start + length };
}

/** Returns an object identifier as text, such as `1.2.840.10045.2.1` (X.690 §8.19). */
export function dottedIdentifier(content: Uint8Array): string {
	// Each number (arc) is stored in base 128. The top bit is set in all of its octets but the last.
	const arcs: number[] = [];
	let arc = 0;
	for (const octet of content) {
		arc = arc * 128 + (octet & 0x7f);
		if (octet >= 0x80) continue;
		arcs.push(arc);
		arc = 0;
	}

	// The first two arcs are combined into one number: 40 times the first, plus the second.
	const [combined = 0, ...rest] = arcs;
	const first = Math.min(2, Math.floor(combined / 40));
	return [first, combined - first * 40, ...rest].join(".");
}
