import { DiscoError } from "../../../lib/errors.ts";

/**
 * LZW compression as used by GIF and memberlist: least significant bit first, with 8-bit literals. Codes 0 to 255 stand
 * for single bytes, code 256 clears the table, and 257 ends the data. Each higher code is defined on the fly, as an
 * earlier code plus one more byte. Codes grow from 9 to 12 bits as the table fills.
 */
const clearCode = 256;
const endCode = 257;
const codeBitsMax = 12;
const codeMax = (1 << codeBitsMax) - 1;

/**
 * The encoder's hash table, which maps each pair (code, next byte) seen so far to the code that stands for it. An entry
 * has the pair in its upper 20 bits and its code in the lower 12; 0 is a free slot. It is shared by all calls, which is
 * safe because `compress` is synchronous.
 */
const pairs = new Uint32Array(1 << 14);
const pairMask = pairs.length - 1;
/** The decoder's table: each code expands to the bytes of another code (`prefixes`) plus one more byte (`suffixes`). */
const prefixes = new Uint16Array(1 << codeBitsMax);
const suffixes = new Uint8Array(1 << codeBitsMax);
/** Scratch space in which the decoder expands one code. It is filled from the end, because codes expand backwards. */
const expansion = new Uint8Array(1 << codeBitsMax);

export function compress(plain: Uint8Array): Uint8Array {
	const output = new BitWriter(plain.length);
	let width = 9;
	let highestCode = endCode;
	let widthLimit = 512;

	output.write(clearCode, width);
	pairs.fill(0);
	let code = plain[0] ?? -1;

	/** Allocates the next code. Returns false if the table was full and was cleared instead. */
	const allocateCode = (): boolean => {
		highestCode++;
		if (highestCode === widthLimit) {
			width++;
			widthLimit <<= 1;
		}
		if (highestCode !== codeMax) return true;

		output.write(clearCode, width);
		width = 9;
		highestCode = endCode;
		widthLimit = 512;
		pairs.fill(0);
		return false;
	};

	// Extend the current match for as long as the table has a code for it. Then write its code, and define a new one.
	for (let at = 1; at < plain.length; at++) {
		const literal = plain[at] as number;
		const key = (code << 8) | literal;
		const slot = findPair(key);
		const entry = pairs[slot] as number;
		if (entry !== 0) {
			code = entry & codeMax;
			continue;
		}

		output.write(code, width);
		code = literal;
		if (allocateCode()) pairs[slot] = (key << codeBitsMax) | highestCode;
	}

	if (code >= 0) {
		output.write(code, width);
		allocateCode();
	}
	output.write(endCode, width);
	return output.finish();
}

/**
 * Returns the slot of the pair, or the free slot where it belongs. The search always ends, because at most 3,837 of the
 * 16,384 slots are in use.
 */
function findPair(key: number): number {
	let slot = ((key >> 12) ^ key) & pairMask;
	for (;;) {
		const entry = pairs[slot] as number;
		if (entry === 0 || entry >>> codeBitsMax === key) return slot;
		slot = (slot + 1) & pairMask;
	}
}

/**
 * Decompresses LZW data. Fails with `LZW_INVALID` if the data is malformed, is truncated, or decompresses to more than
 * `sizeBytesMax` bytes. Never allocates more than that.
 */
export function decompress(compressed: Uint8Array, sizeBytesMax: number): Uint8Array {
	let output = new Uint8Array(Math.min(sizeBytesMax, Math.max(256, compressed.length * 4)));
	let size = 0;
	let at = 0;
	let bits = 0;
	let bitCount = 0;
	let width = 9;
	let highestCode = endCode;
	let previousCode = -1;

	const reserve = (count: number): void => {
		if (size + count > sizeBytesMax) throw invalidLzw(`decompresses to more than ${sizeBytesMax} bytes`);
		if (size + count <= output.length) return;

		const grown = new Uint8Array(Math.min(sizeBytesMax, Math.max(size + count, output.length * 2)));
		grown.set(output.subarray(0, size));
		output = grown;
	};

	for (;;) {
		// Read the next code.
		while (bitCount < width) {
			const byte = compressed[at++];
			if (byte === undefined) throw invalidLzw("missing end code");
			bits |= byte << bitCount;
			bitCount += 8;
		}
		const code = bits & ((1 << width) - 1);
		bits >>>= width;
		bitCount -= width;

		if (code === endCode) return output.subarray(0, size);
		if (code === clearCode) {
			width = 9;
			highestCode = endCode;
			previousCode = -1;
			continue;
		}

		let firstByte: number;
		if (code < clearCode) {
			reserve(1);
			output[size++] = code;
			firstByte = code;
		} else {
			// Special case: the data may use the code that is currently being defined. That code expands to the previous
			// code's bytes, followed by their first byte.
			const isBeingDefined = code === highestCode && previousCode >= 0;
			if (code > highestCode || (code === highestCode && !isBeingDefined)) throw invalidLzw(`undefined code ${code}`);

			const start = isBeingDefined ? expandCodeBeingDefined(previousCode) : expandCode(code, expansion.length);
			firstByte = expansion[start] as number;

			reserve(expansion.length - start);
			output.set(expansion.subarray(start), size);
			size += expansion.length - start;
		}

		// Define the next code: the previous code's bytes, plus the first byte of this one.
		if (previousCode >= 0) {
			suffixes[highestCode] = firstByte;
			prefixes[highestCode] = previousCode;
		}

		previousCode = code;
		highestCode++;
		if (highestCode >= 1 << width) {
			// Switch to wider codes. If they are already at the maximum width, the table is full, so define no more codes
			// until the next clear.
			if (width === codeBitsMax) {
				previousCode = -1;
				highestCode--;
			} else width++;
		}
	}
}

/** Writes the bytes of a code into `expansion` so that they end just before `end`. Returns where they start. */
function expandCode(code: number, end: number): number {
	let start = end;
	let remainingCode = code;
	while (remainingCode >= clearCode) {
		expansion[--start] = suffixes[remainingCode] as number;
		remainingCode = prefixes[remainingCode] as number;
	}

	expansion[--start] = remainingCode;
	return start;
}

/** Writes the previous code's bytes, plus their first byte, to the end of `expansion`. Returns where they start. */
function expandCodeBeingDefined(previousCode: number): number {
	const lastOffset = expansion.length - 1;
	const start = expandCode(previousCode, lastOffset);
	expansion[lastOffset] = expansion[start] as number;
	return start;
}

/** Packs codes of varying width into bytes, least significant bit first. */
class BitWriter {
	#bytes: Uint8Array;
	#size = 0;
	#bits = 0;
	#bitCount = 0;

	constructor(plainSizeBytes: number) {
		this.#bytes = new Uint8Array(plainSizeBytes + 16);
	}

	write(code: number, width: number): void {
		this.#bits |= code << this.#bitCount;
		this.#bitCount += width;
		while (this.#bitCount >= 8) this.#flushByte();
	}

	finish(): Uint8Array {
		if (this.#bitCount > 0) this.#flushByte();
		return this.#bytes.subarray(0, this.#size);
	}

	#flushByte(): void {
		if (this.#size === this.#bytes.length) {
			const grown = new Uint8Array(this.#bytes.length * 2);
			grown.set(this.#bytes);
			this.#bytes = grown;
		}
		this.#bytes[this.#size++] = this.#bits & 0xff;
		this.#bits >>>= 8;
		this.#bitCount -= 8;
	}
}

function invalidLzw(reason: string): DiscoError {
	return new DiscoError("LZW_INVALID", `malformed LZW data: ${reason}`);
}
