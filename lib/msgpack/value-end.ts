import { invalid, nestingMax, truncatedDataError } from "./reader.ts";

/**
 * The size of a value's header, indexed by its first byte, which the size includes. 0 means that the byte is invalid.
 * Fixed-size scalars consist only of their header. The list covers 0xc0 to 0xdf; `Reader` explains what each byte
 * means.
 */
const headerSizes = Uint8Array.from({ length: 256 }, (_, first) => {
	if (first < 0xc0 || first >= 0xe0) return 1;
	return (
		[1, 0, 1, 1, 2, 3, 5, 2, 3, 5, 5, 9, 2, 3, 5, 9, 2, 3, 5, 9, 3, 4, 6, 10, 18, 2, 3, 5, 3, 5, 3, 5][first - 0xc0] ??
		0
	);
});

/**
 * Finds the end of a msgpack value that arrives in pieces, without decoding it. Each call continues where the previous
 * one stopped, so no byte is examined twice.
 */
export class ValueEndFinder {
	/** Number of values that are still expected at each level of nesting. */
	readonly #open = [1];
	#at = 0;
	/** Number of values found so far, including map keys. */
	count = 0;
	/** How many of those values are maps, and the number of members in the largest map. */
	mapCount = 0;
	membersMax = 0;

	/**
	 * Returns the position after the value. `bytes` must start with the value and contain everything that has arrived so
	 * far. Fails with `MSGPACK_TRUNCATED` (call it again with more bytes) or `MSGPACK_INVALID`.
	 */
	find(bytes: Uint8Array): number {
		const open = this.#open;
		while (open.length > 0) {
			const top = open.length - 1;
			const left = open[top] as number;
			if (left === 0) {
				open.pop();
				continue;
			}

			const first = bytes[this.#at];
			if (first === undefined) throw truncatedDataError(this.#at);
			const headerSize = headerSizes[first] as number;
			if (headerSize === 0) throw invalid("0xc1 is not a valid type byte", this.#at);
			if (this.#at + headerSize > bytes.length) throw truncatedDataError(this.#at);

			const size = payloadSize(bytes, this.#at, first);
			if (this.#at + headerSize + size > bytes.length) throw truncatedDataError(this.#at);
			const children = countChildren(bytes, this.#at, first);
			if (children > 0 && open.length >= nestingMax) throw invalid(`nested deeper than ${nestingMax}`, this.#at);

			this.#at += headerSize + size;
			this.#countValue(first, children);
			open[top] = left - 1;
			if (children > 0) open.push(children);
		}
		return this.#at;
	}

	#countValue(first: number, children: number): void {
		this.count++;

		const isMap = (first & 0xf0) === 0x80 || first === 0xde || first === 0xdf;
		if (!isMap) return;
		this.mapCount++;
		this.membersMax = Math.max(this.membersMax, children / 2);
	}
}

/**
 * Returns the number of data bytes that follow the header of a string, bin or extension. It is 0 for all other types.
 */
function payloadSize(bytes: Uint8Array, at: number, first: number): number {
	// A short string has its length in the first byte.
	if (first >= 0xa0 && first < 0xc0) return first & 0x1f;
	if (first < 0xc4 || first >= 0xdc) return 0;

	// The other types have a length of 1, 2 or 4 bytes: bin, extensions (which add a type byte), and longer strings.
	if (first <= 0xc6) return readUnsigned(bytes, at + 1, 1 << (first - 0xc4));
	if (first <= 0xc9) return 1 + readUnsigned(bytes, at + 1, 1 << (first - 0xc7));
	return first >= 0xd9 ? readUnsigned(bytes, at + 1, 1 << (first - 0xd9)) : 0;
}

/** Returns the number of values that are nested directly in an array or map, counting both keys and values of a map. */
function countChildren(bytes: Uint8Array, at: number, first: number): number {
	if (first < 0x80 || first >= 0xe0) return 0;

	// Short maps (0x80-0x8f) and arrays (0x90-0x9f) have their length in the first byte.
	if (first < 0x90) return 2 * (first & 0x0f);
	if (first < 0xa0) return first & 0x0f;
	if (first < 0xdc) return 0;

	// Arrays (0xdc, 0xdd) and maps (0xde, 0xdf) with a length of 2 or 4 bytes remain.
	const count = readUnsigned(bytes, at + 1, (first & 1) === 0 ? 2 : 4);
	return first >= 0xde ? 2 * count : count;
}

function readUnsigned(bytes: Uint8Array, at: number, width: number): number {
	let value = 0;
	for (let each = 0; each < width; each++) value = value * 256 + (bytes[at + each] as number);
	return value;
}
