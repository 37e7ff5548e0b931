import type { Steps } from "../async/steps.ts";
import { DiscoError } from "../errors.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Maximum nesting of arrays and maps; deeper values are malformed. */
export const nestingMax = 32;
/** The number of values that `skipInSteps` skips between two pauses. */
const skippedPerStep = 8192;

/**
 * Reads msgpack values from a buffer, in order. It accepts every form that Consul's decoders accept: integers of any
 * width that fits, strings and bytes as raw, str8 or bin, and nil as the zero value. Lengths are checked against the
 * rest of the buffer before memory is allocated.
 *
 * The first byte of a value (`first` below) determines its type:
 * - 0x00-0x7f, 0xe0-0xff: a small integer
 * - 0x80-0x8f, 0xde-0xdf: a map
 * - 0x90-0x9f, 0xdc-0xdd: an array
 * - 0xa0-0xbf, 0xd9-0xdb: raw (a string); 0xc4-0xc6: bin
 * - 0xc0: nil; 0xc1: invalid; 0xc2, 0xc3: false, true
 * - 0xc7-0xc9, 0xd4-0xd8: an extension
 * - 0xca-0xcb: a float; 0xcc-0xcf: an unsigned integer; 0xd0-0xd3: a signed integer
 */
export class Reader {
	readonly #bytes: Uint8Array;
	readonly #view: DataView;
	#at: number;

	constructor(bytes: Uint8Array, offset = 0) {
		this.#bytes = bytes;
		this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
		this.#at = offset;
	}

	/** Returns the position after the last value that was read. */
	get offset(): number {
		return this.#at;
	}

	get leftBytes(): number {
		return this.#bytes.length - this.#at;
	}

	/** Returns a second reader at this position that sees at most the next `countMax` bytes. */
	limitedTo(countMax: number): Reader {
		return new Reader(this.#bytes.subarray(0, this.#at + countMax), this.#at);
	}

	/** Moves to the position of a reader that `limitedTo` returned. */
	advanceTo(limited: Reader): void {
		this.#at = limited.#at;
	}

	/** Skips a nil and returns true; returns false if another value follows. */
	takeNil(): boolean {
		if (this.#peek() !== 0xc0) return false;
		this.#at++;
		return true;
	}

	/** Skips exactly these bytes and returns true; returns false if other bytes follow. */
	takeBytes(expected: Uint8Array): boolean {
		if (expected.length > this.leftBytes) return false;
		for (let at = 0; at < expected.length; at++) if (this.#bytes[this.#at + at] !== expected[at]) return false;
		this.#at += expected.length;
		return true;
	}

	/** Reads a single byte that is not msgpack, such as the type byte before a message. */
	byte(): number {
		return this.#takeByte();
	}

	/** Returns the first byte of the next value, which determines its type. */
	peek(): number {
		return this.#peek();
	}

	/** Reads an integer from `min` to `max`, inclusive; nil is 0. */
	integer(min: number, max: number): number {
		const value = this.#readInteger();
		if (value < min || value > max) throw invalid(`integer ${value} is outside the range ${min} to ${max}`, this.#at);
		return Number(value);
	}

	/** Reads a 64-bit integer with full precision; nil is 0. */
	bigInteger(): bigint {
		return BigInt(this.#readInteger());
	}

	bool(): boolean {
		const first = this.#takeByte();
		if (first === 0xc3 || first === 1) return true;
		if (first === 0xc2 || first === 0 || first === 0xc0) return false;
		throw unexpectedTypeError("a boolean", first, this.#at);
	}

	float(): number {
		const first = this.#peek();
		if (first === 0xca) return this.#view.getFloat32(this.#advance(5) + 1);
		if (first === 0xcb) return this.#view.getFloat64(this.#advance(9) + 1);
		return Number(this.#readInteger());
	}

	/** Reads a string; nil is the empty string. Bytes that are not valid UTF-8 are replaced by U+FFFD. */
	string(): string {
		if (this.takeNil()) return "";

		const length = this.#readRawLength("text");
		const start = this.#advance(length);

		// For short ASCII strings, a loop is faster than the TextDecoder.
		if (length < 40) {
			let text = "";
			for (let at = start; at < start + length; at++) {
				const byte = this.#bytes[at] as number;
				if (byte > 0x7f) return decoder.decode(this.#bytes.subarray(start, start + length));
				text += String.fromCharCode(byte);
			}
			return text;
		}
		return decoder.decode(this.#bytes.subarray(start, start + length));
	}

	/**
	 * Reads bytes. Returns a view into the buffer (not a copy), or null for nil. An array of small integers is also
	 * accepted.
	 */
	bytes(): Uint8Array | null {
		if (this.takeNil()) return null;

		const first = this.#peek();
		if (startsArray(first)) {
			const bytes = new Uint8Array(this.array() ?? 0);
			for (let at = 0; at < bytes.length; at++) bytes[at] = this.integer(0, 255);
			return bytes;
		}

		const length = this.#readRawLength("bytes");
		const start = this.#advance(length);
		return this.#bytes.subarray(start, start + length);
	}

	/** Reads the header of an array. Returns the number of elements that follow, or null for nil. */
	array(): number | null {
		const first = this.#takeByte();
		if (first === 0xc0) return null;
		if ((first & 0xf0) === 0x90) return this.#checkCount(first & 0x0f, 1);
		if (first === 0xdc) return this.#checkCount(this.#view.getUint16(this.#advance(2)), 1);
		if (first === 0xdd) return this.#checkCount(this.#view.getUint32(this.#advance(4)), 1);
		throw unexpectedTypeError("an array", first, this.#at);
	}

	/** Reads the header of a map. Returns the number of pairs that follow, or null for nil. */
	map(): number | null {
		const first = this.#takeByte();
		if (first === 0xc0) return null;
		if ((first & 0xf0) === 0x80) return this.#checkCount(first & 0x0f, 2);
		if (first === 0xde) return this.#checkCount(this.#view.getUint16(this.#advance(2)), 2);
		if (first === 0xdf) return this.#checkCount(this.#view.getUint32(this.#advance(4)), 2);
		throw unexpectedTypeError("a map", first, this.#at);
	}

	/** Skips one value of any type. */
	skip(): void {
		this.#skipSome([1], Number.POSITIVE_INFINITY);
	}

	/** Works like `skip`, but can pause. */
	*skipInSteps(): Steps<void> {
		const open = [1];
		this.#skipSome(open, skippedPerStep);
		while (open.length > 0) {
			yield;
			this.#skipSome(open, skippedPerStep);
		}
	}

	/**
	 * Skips up to `countMax` values. `open` holds the number of values that remain at each level of nesting, and is empty
	 * once everything has been skipped.
	 */
	#skipSome(open: number[], countMax: number): void {
		for (let count = 0; open.length > 0 && count < countMax; count++) {
			const top = open.length - 1;
			const left = open[top] as number;
			if (left === 0) {
				open.pop();
				continue;
			}

			open[top] = left - 1;
			const children = this.#skipOne();
			if (children === 0) continue;
			if (open.length >= nestingMax) throw invalid(`nested deeper than ${nestingMax}`, this.#at);
			open.push(children);
		}
	}

	/**
	 * Skips a scalar, or the header of an array or map. Returns the number of nested values that follow (keys included).
	 */
	#skipOne(): number {
		const first = this.#peek();
		if (startsMap(first)) return 2 * (this.map() ?? 0);
		if (startsArray(first)) return this.array() ?? 0;

		if (isRaw(first)) this.#advance(this.#readRawLength("text"));
		else if (first >= 0xc7 && first <= 0xc9) this.#skipExtension(first);
		else this.#advance(scalarSizes[first] ?? 1);
		if (first === 0xc1) throw unexpectedTypeError("a value", first, this.#at);
		return 0;
	}

	/** Skips an extension: the first byte, a length of 1, 2 or 4 bytes, a type byte, and the data. */
	#skipExtension(first: number): void {
		this.#advance(1);
		const width = 1 << (first - 0xc7);
		const at = this.#advance(width);

		let length: number;
		if (width === 1) length = this.#view.getUint8(at);
		else if (width === 2) length = this.#view.getUint16(at);
		else length = this.#view.getUint32(at);

		this.#advance(1 + length);
	}

	#readInteger(): number | bigint {
		const first = this.#takeByte();
		if (first < 0x80) return first;
		if (first >= 0xe0) return first - 0x100;

		switch (first) {
			case 0xc0:
				return 0;
			case 0xcc:
				return this.#view.getUint8(this.#advance(1));
			case 0xcd:
				return this.#view.getUint16(this.#advance(2));
			case 0xce:
				return this.#view.getUint32(this.#advance(4));
			case 0xcf:
				return this.#view.getBigUint64(this.#advance(8));
			case 0xd0:
				return this.#view.getInt8(this.#advance(1));
			case 0xd1:
				return this.#view.getInt16(this.#advance(2));
			case 0xd2:
				return this.#view.getInt32(this.#advance(4));
			case 0xd3:
				return this.#view.getBigInt64(this.#advance(8));
			default:
				throw unexpectedTypeError("an integer", first, this.#at);
		}
	}

	/**
	 * Reads the header of a string or bytes, and returns their length. `expected` names the type for the error message.
	 */
	#readRawLength(expected: string): number {
		const first = this.#takeByte();
		if ((first & 0xe0) === 0xa0) return first & 0x1f;
		if (first === 0xd9 || first === 0xc4) return this.#view.getUint8(this.#advance(1));
		if (first === 0xda || first === 0xc5) return this.#view.getUint16(this.#advance(2));
		if (first === 0xdb || first === 0xc6) return this.#view.getUint32(this.#advance(4));
		throw unexpectedTypeError(expected, first, this.#at);
	}

	/** Checks that the buffer still has enough bytes for this many elements. */
	#checkCount(count: number, bytesEach: number): number {
		if (count * bytesEach > this.leftBytes) throw truncatedDataError(this.#at);
		return count;
	}

	#peek(): number {
		const byte = this.#bytes[this.#at];
		if (byte === undefined) throw truncatedDataError(this.#at);
		return byte;
	}

	#takeByte(): number {
		const byte = this.#peek();
		this.#at++;
		return byte;
	}

	/** Skips `count` bytes, which must be available, and returns the position before them. */
	#advance(count: number): number {
		if (count > this.leftBytes) throw truncatedDataError(this.#at);
		const before = this.#at;
		this.#at += count;
		return before;
	}
}

/**
 * The sizes of fixed-size scalars, including their first byte, which is the key (in decimal). 202 to 211 are floats and
 * integers, and 212 to 216 are fixed-size extensions. All other scalars take one byte.
 */
const scalarSizes: Readonly<Record<number, number>> = {
	202: 5,
	203: 9,
	204: 2,
	205: 3,
	206: 5,
	207: 9,
	208: 2,
	209: 3,
	210: 5,
	211: 9,
	212: 3,
	213: 4,
	214: 6,
	215: 10,
	216: 18,
};

export function startsArray(first: number): boolean {
	return (first & 0xf0) === 0x90 || first === 0xdc || first === 0xdd;
}

export function startsMap(first: number): boolean {
	return (first & 0xf0) === 0x80 || first === 0xde || first === 0xdf;
}

function isRaw(first: number): boolean {
	return (first & 0xe0) === 0xa0 || (first >= 0xd9 && first <= 0xdb) || (first >= 0xc4 && first <= 0xc6);
}

function unexpectedTypeError(expected: string, first: number, at: number): DiscoError {
	return invalid(`expected ${expected}, found 0x${first.toString(16).padStart(2, "0")}`, at - 1);
}

/** Returns the error for data that ends early; with more bytes the call can succeed. */
export function truncatedDataError(at: number): DiscoError {
	return new DiscoError("MSGPACK_TRUNCATED", `msgpack ends early: the value at byte ${at} is incomplete`);
}

export function invalid(reason: string, at: number): DiscoError {
	return new DiscoError("MSGPACK_INVALID", `malformed msgpack at byte ${at}: ${reason}`);
}
