import { assert } from "../errors.ts";

const encoder = new TextEncoder();
/** `finish` keeps the buffer for reuse, but shrinks it to this size if it has grown larger. */
const keptSizeBytesMax = 64 * 1024;

/** Writes msgpack values to a growing buffer. `finish` returns the bytes. */
export class Writer {
	#bytes: Uint8Array;
	#view: DataView;
	#size = 0;

	constructor(sizeBytesExpected = 256) {
		this.#bytes = new Uint8Array(sizeBytesExpected);
		this.#view = new DataView(this.#bytes.buffer);
	}

	/** Returns the number of bytes written so far. */
	get sizeBytes(): number {
		return this.#size;
	}

	/** Returns a copy of the written bytes and empties the writer. */
	finish(): Uint8Array {
		const written = this.#bytes.slice(0, this.#size);
		this.#size = 0;
		if (this.#bytes.length > keptSizeBytesMax) this.#allocate(keptSizeBytesMax);
		return written;
	}

	nil(): void {
		this.#writeBytes(0xc0);
	}

	bool(value: boolean): void {
		this.#writeBytes(value ? 0xc3 : 0xc2);
	}

	/**
	 * Writes an integer in the shortest form: unsigned if it is 0 or more, otherwise signed. This is what version 0.5 of
	 * Go's msgpack codec does, and every peer can read it.
	 */
	integer(value: number | bigint): void {
		if (typeof value === "bigint") this.#writeBigInteger(value);
		else {
			assert(Number.isSafeInteger(value), () => `${value} is not an integer that msgpack can represent exactly`);
			if (value < 0) this.#writeNegative(value);
			else if (value < 0x80) this.#writeBytes(value);
			else if (value <= 0xff) this.#writeBytes(0xcc, value);
			else if (value <= 0xffff) this.#writeTagged16(0xcd, value);
			else if (value <= 0xffff_ffff) this.#writeTagged32(0xce, value);
			else this.#writeTagged64(0xcf, BigInt(value));
		}
	}

	float64(value: number): void {
		this.#reserve(9);
		this.#view.setUint8(this.#size, 0xcb);
		this.#view.setFloat64(this.#size + 1, value);
		this.#size += 9;
	}

	float32(value: number): void {
		this.#reserve(5);
		this.#view.setUint8(this.#size, 0xca);
		this.#view.setFloat32(this.#size + 1, value);
		this.#size += 5;
	}

	string(value: string): void {
		// Most strings are short ASCII names and IDs, so they have a fast path that avoids the TextEncoder.
		const { length } = value;
		if (length < 64 && isAscii(value)) {
			if (length < 32) this.#writeBytes(0xa0 | length);
			else this.#writeTagged16(0xda, length);
			this.#reserve(length);
			for (let at = 0; at < length; at++) this.#bytes[this.#size++] = value.charCodeAt(at);
			return;
		}

		this.raw(encoder.encode(value));
	}

	/** Writes bytes in the same form as strings. */
	raw(value: Uint8Array): void {
		const { length } = value;
		if (length < 32) this.#writeBytes(0xa0 | length);
		else if (length <= 0xffff) this.#writeTagged16(0xda, length);
		else this.#writeTagged32(0xdb, length);
		this.append(value);
	}

	/**
	 * Writes bytes in the new specification's bin format. Peers with older decoders accept it only for byte fields, never
	 * for strings or keys.
	 */
	bin(value: Uint8Array): void {
		const { length } = value;
		if (length <= 0xff) this.#writeBytes(0xc4, length);
		else if (length <= 0xffff) this.#writeTagged16(0xc5, length);
		else this.#writeTagged32(0xc6, length);
		this.append(value);
	}

	/** Writes the header of an array; the caller writes its `count` elements next. */
	array(count: number): void {
		if (count < 16) this.#writeBytes(0x90 | count);
		else if (count <= 0xffff) this.#writeTagged16(0xdc, count);
		else this.#writeTagged32(0xdd, count);
	}

	/** Writes the header of a map; the caller writes its `count` key-value pairs next. */
	map(count: number): void {
		if (count < 16) this.#writeBytes(0x80 | count);
		else if (count <= 0xffff) this.#writeTagged16(0xde, count);
		else this.#writeTagged32(0xdf, count);
	}

	/** Writes bytes unchanged: an encoded value, or a type byte before a message. */
	append(encoded: Uint8Array): void {
		this.#reserve(encoded.length);
		this.#bytes.set(encoded, this.#size);
		this.#size += encoded.length;
	}

	appendByte(byte: number): void {
		this.#writeBytes(byte);
	}

	#writeNegative(value: number): void {
		if (value >= -32) this.#writeBytes(value & 0xff);
		else if (value >= -0x80) this.#writeBytes(0xd0, value & 0xff);
		else if (value >= -0x8000) this.#writeTagged16(0xd1, value & 0xffff);
		else if (value >= -0x8000_0000) this.#writeTagged32(0xd2, value >>> 0);
		else this.#writeTagged64(0xd3, BigInt(value));
	}

	#writeBigInteger(value: bigint): void {
		assert(value >= -(2n ** 63n) && value < 2n ** 64n, () => `${value} does not fit in 64 bits`);
		if (value >= BigInt(Number.MIN_SAFE_INTEGER) && value <= BigInt(Number.MAX_SAFE_INTEGER))
			this.integer(Number(value));
		else this.#writeTagged64(value < 0n ? 0xd3 : 0xcf, value);
	}

	#writeBytes(first: number, second?: number): void {
		this.#reserve(2);
		this.#bytes[this.#size++] = first;
		if (second !== undefined) this.#bytes[this.#size++] = second;
	}

	/** Writes a type byte followed by a 16-bit number. The next two methods do the same for 32 and 64 bits. */
	#writeTagged16(first: number, value: number): void {
		this.#reserve(3);
		this.#view.setUint8(this.#size, first);
		this.#view.setUint16(this.#size + 1, value);
		this.#size += 3;
	}

	#writeTagged32(first: number, value: number): void {
		this.#reserve(5);
		this.#view.setUint8(this.#size, first);
		this.#view.setUint32(this.#size + 1, value);
		this.#size += 5;
	}

	#writeTagged64(first: number, value: bigint): void {
		this.#reserve(9);
		this.#view.setUint8(this.#size, first);
		this.#view.setBigUint64(this.#size + 1, BigInt.asUintN(64, value));
		this.#size += 9;
	}

	#allocate(sizeBytes: number): void {
		this.#bytes = new Uint8Array(sizeBytes);
		this.#view = new DataView(this.#bytes.buffer);
	}

	/** Grows the buffer, if necessary, so that `count` more bytes fit. */
	#reserve(count: number): void {
		const requiredBytes = this.#size + count;
		if (requiredBytes <= this.#bytes.length) return;

		const previous = this.#bytes;
		this.#allocate(Math.max(requiredBytes, previous.length * 2, 64));
		this.#bytes.set(previous.subarray(0, this.#size));
	}
}

function isAscii(value: string): boolean {
	for (let at = 0; at < value.length; at++) if (value.charCodeAt(at) > 0x7f) return false;
	return true;
}
