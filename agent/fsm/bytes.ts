import { assert, DiscoError } from "../../lib/errors.ts";
import { copyForStorage } from "./small-values.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * ASCII strings up to this length are converted by hand, because `TextEncoder` and `TextDecoder` have a higher fixed
 * cost.
 */
const shortTextMax = 48;
/** Reusable arrays for the character codes of a short string that is being read, one for each length. */
const codesByLength = Array.from({ length: shortTextMax + 1 }, (_, length) => Array.from({ length }, () => 0));
/**
 * `ByteWriter.take` copies results up to this size into a shared block of memory, because a separate allocation for
 * each command would take as long as encoding the command.
 */
const sharedBytesMax = 1024;
const blockBytes = 16 * 1024;
/** The current shared block, and how much of it is in use. */
let block = new ArrayBuffer(0);
let usedBytes = 0;

/** Writes numbers, strings and bytes into a growing buffer. */
export class ByteWriter {
	#bytes: Uint8Array;
	#length = 0;

	constructor(capacityBytes = 256) {
		this.#bytes = new Uint8Array(capacityBytes);
	}

	get length(): number {
		return this.#length;
	}

	get capacityBytes(): number {
		return this.#bytes.length;
	}

	byte(value: number): void {
		this.#ensureRoom(1);
		this.#bytes[this.#length++] = value;
	}

	/**
	 * Writes an integer from 0 to 2^53-1 as a varint: 7 bits per byte, lowest first. A byte's top bit is set if more
	 * bytes follow.
	 */
	number(value: number): void {
		assert(Number.isSafeInteger(value) && value >= 0, () => `${value} is a whole number of at most 53 bits`);
		let remaining = value;
		while (remaining >= 0x80) {
			this.byte((remaining % 0x80) | 0x80);
			remaining = Math.floor(remaining / 0x80);
		}
		this.byte(remaining);
	}

	/** Writes an integer from 0 to 2^64-1 as 8 bytes, big-endian. */
	uint64(value: bigint): void {
		this.#ensureRoom(8);
		const end = this.#length + 8;
		// Write 0 directly, without creating a `DataView`. These values are the flags of KV entries, which are usually 0.
		if (value === 0n) for (let at = this.#length; at < end; at++) this.#bytes[at] = 0;
		else new DataView(this.#bytes.buffer).setBigUint64(this.#length, value);
		this.#length = end;
	}

	/** Writes a string as UTF-8, prefixed with its length in bytes. */
	text(value: string): void {
		// Make room for the worst case: 3 bytes of UTF-8 for each UTF-16 code unit, plus the length prefix.
		this.#ensureRoom(value.length * 3 + 10);
		if (value.length <= shortTextMax && this.#tryShortAscii(value)) return;

		// Most strings are shorter than 128 bytes, so their length fits into one byte. Leave room for that byte and encode
		// in place. If the length needs more bytes, move the string afterwards.
		const at = this.#length;
		const { written } = encoder.encodeInto(value, this.#bytes.subarray(at + 1));

		let lengthBytes = 1;
		for (let remaining = written; remaining >= 0x80; remaining = Math.floor(remaining / 0x80)) lengthBytes++;
		if (lengthBytes > 1) this.#bytes.copyWithin(at + lengthBytes, at + 1, at + 1 + written);

		this.number(written);
		this.#length += written;
	}

	/** Writes a short ASCII string. Returns false if it contains any other character. */
	#tryShortAscii(value: string): boolean {
		const bytes = this.#bytes;
		const at = this.#length + 1;
		for (let position = 0; position < value.length; position++) {
			const character = value.charCodeAt(position);
			if (character >= 0x80) return false;
			bytes[at + position] = character;
		}

		bytes[this.#length] = value.length;
		this.#length = at + value.length;
		return true;
	}

	/** Writes bytes, prefixed with their length. */
	bytes(value: Uint8Array): void {
		this.number(value.length);
		this.raw(value);
	}

	/** Writes bytes without a length prefix. */
	raw(value: Uint8Array): void {
		this.#ensureRoom(value.length);
		this.#bytes.set(value, this.#length);
		this.#length += value.length;
	}

	/**
	 * Returns a copy of everything written so far. Small copies share a block of memory, and keeping any one of them
	 * keeps the whole block alive, so callers should not hold on to individual ones for long.
	 */
	take(): Uint8Array {
		const length = this.#length;
		if (length > sharedBytesMax) return this.#bytes.slice(0, length);

		if (usedBytes + length > block.byteLength) {
			block = new ArrayBuffer(blockBytes);
			usedBytes = 0;
		}

		const copy = new Uint8Array(block, usedBytes, length);
		usedBytes += length;
		copy.set(this.#bytes.subarray(0, length));
		return copy;
	}

	copyTo(other: ByteWriter): void {
		other.raw(this.#bytes.subarray(0, this.#length));
	}

	/** Empties the writer, and keeps its buffer for reuse. */
	reset(): void {
		this.#length = 0;
	}

	/** Enlarges the buffer if necessary, so that `count` more bytes fit. */
	#ensureRoom(count: number): void {
		const needed = this.#length + count;
		if (needed <= this.#bytes.length) return;
		const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
		larger.set(this.#bytes.subarray(0, this.#length));
		this.#bytes = larger;
	}
}

/** Reads what a `ByteWriter` wrote. Every method fails with `BYTES_CUT_SHORT` if the data ends too early. */
export class ByteReader {
	readonly #bytes: Uint8Array;
	#offset = 0;

	constructor(bytes: Uint8Array) {
		this.#bytes = bytes;
	}

	get remainingBytes(): number {
		return this.#bytes.length - this.#offset;
	}

	byte(): number {
		return this.#bytes[this.#advance(1)] as number;
	}

	/** Reads a varint. */
	number(): number {
		let value = 0;
		for (let scale = 1; scale <= 2 ** 49; scale *= 0x80) {
			const byte = this.byte();
			value += (byte & 0x7f) * scale;
			if (byte < 0x80) return value;
		}
		throw new DiscoError("BYTES_INVALID", "a number has more than 53 bits; the data is damaged");
	}

	uint64(): bigint {
		const from = this.#advance(8);
		const bytes = this.#bytes;
		// These values are the flags of KV entries, which are almost always 0. That case needs neither a `DataView` nor a
		// new BigInt.
		let at = from;
		while (at < from + 8 && bytes[at] === 0) at++;
		return at === from + 8 ? 0n : new DataView(bytes.buffer, bytes.byteOffset + from).getBigUint64(0);
	}

	text(): string {
		const length = this.number();
		if (length === 0) return "";
		const from = this.#advance(length);
		return this.#tryShortAscii(from, length) ?? decoder.decode(this.#bytes.subarray(from, from + length));
	}

	/** Reads a short ASCII string. Returns undefined if the string is long or contains any other character. */
	#tryShortAscii(from: number, length: number): string | undefined {
		const codes = codesByLength[length];
		if (codes === undefined) return undefined;
		for (let at = 0; at < length; at++) {
			const code = this.#bytes[from + at] as number;
			if (code >= 0x80) return undefined;
			codes[at] = code;
		}
		return String.fromCharCode(...codes);
	}

	/**
	 * Reads length-prefixed bytes. Returns a copy, so that the source buffer can be freed. (A Buffer's `slice` would not
	 * copy.)
	 */
	bytes(): Uint8Array {
		const length = this.number();
		const from = this.#advance(length);
		return copyForStorage(this.#bytes.subarray(from, from + length));
	}

	/** Moves past `count` bytes, and returns the offset at which they start. */
	#advance(count: number): number {
		if (count > this.remainingBytes) throw new DiscoError("BYTES_CUT_SHORT", "the data ends in the middle of a value");
		const at = this.#offset;
		this.#offset += count;
		return at;
	}
}
