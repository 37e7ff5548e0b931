import type { Steps } from "../async/steps.ts";
import { errorCode } from "../errors.ts";
import type { Reader } from "./reader.ts";

/** Reading a list or map pauses after this many bytes. A longer element also pauses internally. */
const stepBytes = 8 * 1024;
/** Limits the number of elements too, because a one-byte element can become a record with many fields. */
const elementsPerStep = 1024;

export interface Readable<Value> {
	read(reader: Reader): Value;
}

/**
 * This map is keyed by `read` function, so that a codec that copies another and replaces `read` does not inherit the
 * original's steps.
 */
const stepsByRead = new WeakMap<object, (reader: Reader) => Steps<unknown>>();

/** Registers a stepwise version of the codec's `read`, and returns the codec. */
export function withSteps<Value, Codec extends Readable<Value>>(
	codec: Codec & Readable<Value>,
	read: (reader: Reader) => Steps<Value>,
): Codec {
	stepsByRead.set(codec.read, read);
	return codec;
}

/** Reads a value, with pauses between the elements of its lists and maps. */
export function* readInSteps<Value>(codec: Readable<Value>, reader: Reader): Steps<Value> {
	const read = stepsByRead.get(codec.read);
	// `withSteps` has checked that both functions return the same type.
	return read === undefined ? codec.read(reader) : ((yield* read(reader)) as Value);
}

/** Returns a `read` function that converts the values of another codec. It keeps that codec's steps. */
export function readConverted<Read, Value>(
	codec: Readable<Read>,
	convert: (read: Read) => Value,
): Readable<Value>["read"] {
	return withSteps({ read: (reader: Reader) => convert(codec.read(reader)) }, function* (reader) {
		return convert(yield* readInSteps(codec, reader));
	}).read;
}

/**
 * Returns a `read` function with a fast path: it recognizes the most common value by its bytes, and leaves all others
 * to `read`.
 */
export function readWithFastPath<Value>(
	usual: { readonly encoded: Uint8Array; readonly value: Value },
	read: Readable<Value>["read"],
): Readable<Value>["read"] {
	const { encoded, value } = usual;
	return withSteps(
		{ read: (reader: Reader) => (reader.takeBytes(encoded) ? value : read(reader)) },
		function* (reader) {
			return reader.takeBytes(encoded) ? value : yield* readInSteps({ read }, reader);
		},
	).read;
}

/** Returns a reader for one member of a map with string keys. */
export function memberReader<Value>(element: Readable<Value>): Readable<readonly [string, Value]> {
	return withSteps({ read: (reader: Reader) => [reader.string(), element.read(reader)] as const }, function* (reader) {
		return [reader.string(), yield* readInSteps(element, reader)] as const;
	});
}

/**
 * Reads `count` elements with pauses, and passes them to `add`. Steps add overhead, so each element is first read
 * without them, from a reader with a short window. Only an element that does not fit into the window is read again in
 * steps.
 */
export function* readElements<Value>(
	reader: Reader,
	count: number,
	element: Readable<Value>,
	add: (value: Value) => unknown,
): Steps<void> {
	for (let left = count; left > 0; ) {
		const read = readShortElements(reader, Math.min(left, elementsPerStep), element, add);
		if (read === 0) add(yield* readInSteps(element, reader));
		left -= read || 1;
		yield;
	}
}

/**
 * Reads one step's worth of elements, and returns how many it read. The result is 0 if the first element is long or
 * incomplete.
 */
function readShortElements<Value>(
	reader: Reader,
	countMax: number,
	element: Readable<Value>,
	add: (value: Value) => unknown,
): number {
	const pauseAt = reader.offset + stepBytes;
	const windowed = reader.limitedTo(2 * stepBytes);
	let count = 0;

	try {
		for (; count < countMax && reader.offset < pauseAt; count++) {
			add(element.read(windowed));
			reader.follow(windowed);
		}
	} catch (error) {
		if (errorCode(error) !== "MSGPACK_TRUNCATED") throw error;
	}

	return count;
}
