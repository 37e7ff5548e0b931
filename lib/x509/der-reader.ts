/** One element of the Distinguished Encoding Rules (ITU-T X.690). */
export interface DerElement {
	/** The first octet. */
	readonly tag: number;
	readonly content: Uint8Array;
	/** The whole element, with its tag and length. */
	readonly bytes: Uint8Array;
}

/** A length with more octets could not describe any input that fits in memory. */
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

function findContentRange(bytes: Uint8Array, at: number): { readonly start: number; readonly end: number } {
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
	const arcs: number[] = [];
	let arc = 0;
	for (const octet of content) {
		arc = arc * 128 + (octet & 0x7f);
		if (octet >= 0x80) continue;
		arcs.push(arc);
		arc = 0;
	}

	const [joined = 0, ...rest] = arcs;
	const first = Math.min(2, Math.floor(joined / 40));
	return [first, joined - first * 40, ...rest].join(".");
}
