import { memberReader, readElements, readInSteps, withSteps } from "./read-in-steps.ts";
import { invalid, Reader } from "./reader.ts";
import { setMember } from "./set-member.ts";
import { Writer } from "./writer.ts";

/**
 * Writes and reads values of one type as msgpack. `zero` is the type's zero value in Go: the result of reading nil, and
 * the value of a field that is missing from a struct.
 */
export interface Codec<T> {
	readonly zero: T;
	write(writer: Writer, value: T): void;
	read(reader: Reader): T;
	/** Returns whether a struct field with this value is omitted. */
	omits?(value: T): boolean;
	/**
	 * Present if values can be large enough to need writing in parts. That applies to lists, and to structs that contain
	 * one.
	 */
	readonly long?: LongValues<T>;
}

/** Writes large values in parts, so that encoding them does not block the event loop. */
export interface LongValues<T> {
	/** Returns whether this value is large enough to be written in parts. */
	isLong(value: T): boolean;
	/** Works like `Codec.write`, but pauses regularly, so that the caller can take the bytes from the writer. */
	write(writer: Writer, value: T): Generator<undefined, void>;
}

/** Number of elements that are written without a pause. */
const elementsPerPart = 64;
/** `encodeInParts` yields a part once it reaches this size. Writing that much takes less than a millisecond. */
const partBytesMin = 64 * 1024;

/** The type that a codec reads. */
export type Infer<C> = C extends Codec<infer T> ? T : never;

/** All calls of `encode` share this writer to avoid allocations. That is safe because the calls are never nested. */
const sharedWriter = new Writer(1024);

/** Returns the encoded value, preceded by the `prefix` bytes, which protocols use to indicate the type of a message. */
export function encode<T>(codec: Codec<T>, value: T, ...prefix: readonly number[]): Uint8Array {
	for (const byte of prefix) sharedWriter.appendByte(byte);
	try {
		codec.write(sharedWriter, value);
	} catch (error) {
		// Empty the shared writer, so that the partial value does not end up in the next call's result.
		sharedWriter.finish();
		throw error;
	}
	return sharedWriter.finish();
}

/**
 * Yields the bytes of a value in parts, and returns the last part. The caller can do other work before it requests the
 * next part. The value must not change in the meantime.
 */
export function* encodeInParts<T>(codec: Codec<T>, value: T): Generator<Uint8Array, Uint8Array> {
	const { long } = codec;
	if (long?.isLong(value) !== true) return encode(codec, value);

	try {
		for (const _ of long.write(sharedWriter, value))
			if (sharedWriter.sizeBytes >= partBytesMin) yield sharedWriter.finish();
	} catch (error) {
		sharedWriter.finish();
		throw error;
	}
	return sharedWriter.finish();
}

/**
 * Reads one value at `offset` and ignores what follows it, as Consul does. Fails with `MSGPACK_INVALID` or
 * `MSGPACK_TRUNCATED`.
 */
export function decode<T>(codec: Codec<T>, bytes: Uint8Array, offset = 0): T {
	return codec.read(new Reader(bytes, offset));
}

function integerCodec(min: number, max: number): Codec<number> {
	return {
		zero: 0,
		write: (writer, value) => writer.integer(value),
		read: (reader) => reader.integer(min, max),
	};
}

export const u8 = integerCodec(0, 0xff);
export const u16 = integerCodec(0, 0xffff);
export const u32 = integerCodec(0, 0xffff_ffff);
/** An unsigned 64-bit integer for counters that stay small. Values above 2^53-1 are rejected. */
export const u64 = integerCodec(0, Number.MAX_SAFE_INTEGER);
/** Like `u64`, but signed: for `int`, `int64` and durations in nanoseconds. */
export const i64 = integerCodec(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

/** Like `u64`, but clamps larger values to 2^53-1. Use it for values that peers choose and that we only compare. */
export const u64Clamped: Codec<number> = {
	zero: 0,
	write: (writer, value) => writer.integer(Math.min(value, Number.MAX_SAFE_INTEGER)),
	read: (reader) => Math.min(reader.integer(0, 2 ** 64), Number.MAX_SAFE_INTEGER),
};

/** An unsigned 64-bit integer with full precision, for values that users choose (a key's flags). */
export const u64Exact: Codec<bigint> = {
	zero: 0n,
	write: (writer, value) => writer.integer(value),
	read: (reader) => {
		const value = reader.bigInteger();
		if (value < 0n) throw invalid(`integer ${value} is negative`, reader.offset);
		return value;
	},
};

export const float64: Codec<number> = {
	zero: 0,
	write: (writer, value) => writer.float64(value),
	read: (reader) => reader.float(),
};

export const bool: Codec<boolean> = {
	zero: false,
	write: (writer, value) => writer.bool(value),
	read: (reader) => reader.bool(),
};

export const string: Codec<string> = {
	zero: "",
	write: (writer, value) => writer.string(value),
	read: (reader) => reader.string(),
};

/** Bytes, or null for Go's nil slice. The result of reading is a view into the buffer. */
export const bytes: Codec<Uint8Array | null> = {
	zero: null,
	write: (writer, value) => (value === null ? writer.nil() : writer.raw(value)),
	read: (reader) => reader.bytes(),
};

/**
 * An array, or null for Go's nil slice. Arrays with more than `countMax` elements are rejected, because elements that
 * are small on the wire can take a lot of memory once decoded.
 */
export function list<T>(element: Codec<T>, countMax = Number.POSITIVE_INFINITY): Codec<readonly T[] | null> {
	const readCount = (reader: Reader) => {
		const count = reader.array();
		if (count === null || count <= countMax) return count;
		throw invalid(`found ${count} elements, but at most ${countMax} are allowed`, reader.offset);
	};

	const codec: Codec<readonly T[] | null> = {
		zero: null,
		write: (writer, value) => {
			if (value === null) return writer.nil();
			writer.array(value.length);
			for (const item of value) element.write(writer, item);
		},
		long: createLongListWriter(
			(writer, count) => writer.array(count),
			(writer, item) => element.write(writer, item),
		),
		read: (reader) => {
			const count = readCount(reader);
			if (count === null) return null;
			const items: T[] = [];
			for (let at = 0; at < count; at++) items.push(element.read(reader));
			return items;
		},
	};

	return withSteps(codec, function* (reader) {
		const count = readCount(reader);
		if (count === null) return null;
		const items: T[] = [];
		yield* readElements(reader, count, element, (item) => items.push(item));
		return items;
	});
}

/**
 * Returns the `long` implementation for a list or map. `writeHeader` writes its length, and `writeItem` one element.
 */
function createLongListWriter<Item>(
	writeHeader: (writer: Writer, count: number) => void,
	writeItem: (writer: Writer, item: Item) => void,
): LongValues<readonly Item[] | null> {
	return {
		isLong: (value) => value !== null && value.length > elementsPerPart,
		*write(writer, value) {
			if (value === null) return writer.nil();
			writeHeader(writer, value.length);
			for (let at = 0; at < value.length; at++) {
				writeItem(writer, value[at] as Item);
				if (at % elementsPerPart === 0) yield;
			}
		},
	};
}

/** Returns a codec for a map with string keys, represented as a list of key-value pairs, or null for Go's nil map. */
export function membersOf<T>(element: Codec<T>): Codec<readonly (readonly [string, T])[] | null> {
	const codec: Codec<readonly (readonly [string, T])[] | null> = {
		zero: null,
		write: (writer, value) => {
			if (value === null) return writer.nil();
			writer.map(value.length);
			for (const [key, item] of value) {
				writer.string(key);
				element.write(writer, item);
			}
		},
		long: createLongListWriter(
			(writer, count) => writer.map(count),
			(writer, [key, item]) => {
				writer.string(key);
				element.write(writer, item);
			},
		),
		read: (reader) => {
			const count = reader.map();
			if (count === null) return null;
			const items: (readonly [string, T])[] = [];
			for (let at = 0; at < count; at++) {
				const key = reader.string();
				items.push([key, element.read(reader)]);
			}
			return items;
		},
	};

	return withSteps(codec, function* (reader) {
		const count = reader.map();
		if (count === null) return null;
		const items: (readonly [string, T])[] = [];
		yield* readElements(reader, count, memberReader(element), (member) => items.push(member));
		return items;
	});
}

/**
 * Returns a codec for a map with string keys, represented as a `Map`, or null for Go's nil map. Entries are written in
 * insertion order.
 */
export function mapOf<T>(element: Codec<T>): Codec<ReadonlyMap<string, T> | null> {
	const members = membersOf(element);
	const codec: Codec<ReadonlyMap<string, T> | null> = {
		zero: null,
		write: (writer, value) => members.write(writer, value === null ? null : [...value]),
		read: (reader) => {
			const value = members.read(reader);
			return value === null ? null : new Map(value);
		},
	};

	return withSteps(codec, function* (reader) {
		const count = reader.map();
		if (count === null) return null;
		const items = new Map<string, T>();
		yield* readElements(reader, count, memberReader(element), ([key, item]) => items.set(key, item));
		return items;
	});
}

/** Like `mapOf`, but the map is represented as a plain object. */
export function recordOf<T>(element: Codec<T>): Codec<Readonly<Record<string, T>> | null> {
	const entries = membersOf(element);
	const codec: Codec<Readonly<Record<string, T>> | null> = {
		zero: null,
		write: (writer, value) => entries.write(writer, value === null ? null : Object.entries(value)),
		read: (reader) => {
			const value = entries.read(reader);
			return value === null ? null : Object.fromEntries(value);
		},
	};

	return withSteps(codec, function* (reader) {
		const count = reader.map();
		if (count === null) return null;
		const items: Record<string, T> = {};
		yield* readElements(reader, count, memberReader(element), ([key, item]) => setMember(items, key, item));
		return items;
	});
}

/** Returns a codec for a Go pointer, which is either nil (null) or a value. */
export function nullable<T>(element: Codec<T>): Codec<T | null> {
	const codec: Codec<T | null> = {
		zero: null,
		write: (writer, value) => (value === null ? writer.nil() : element.write(writer, value)),
		read: (reader) => (reader.takeNil() ? null : element.read(reader)),
	};
	return withSteps(codec, function* (reader) {
		return reader.takeNil() ? null : yield* readInSteps(element, reader);
	});
}

/**
 * Returns a codec for a field that is omitted if it has its zero value (`codec:",omitempty"`). Empty bytes and strings
 * count as zero.
 */
export function omitEmpty<T>(codec: Codec<T>): Codec<T> {
	return {
		...codec,
		omits: (value) => value === codec.zero || (value instanceof Uint8Array && value.length === 0),
	};
}
