import type { Steps } from "../async/steps.ts";
import { errorCode } from "../errors.ts";
import type { Reader } from "./reader.ts";

/**
 * Reading a large message must not block the event loop. So each codec's `read` can have a stepwise version, a
 * generator that pauses regularly, which `withSteps` registers and `readInSteps` runs.
 *
 * Reading a list or map pauses after this many bytes. A longer element also pauses internally.
 */
const stepBytes = 8 * 1024;
/**
 * Reading also pauses after this many elements, because a one-byte element can expand into a record with many fields.
 */
const elementsPerStep = 1024;

export interface Readable<Value> {
	read(reader: Reader): Value;
}

/**
 * The stepwise version of each `read` function. The key is the function and not its codec, so that a copy of a codec
 * with a different `read` does not inherit the original's stepwise version.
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
	// The cast is safe, because the signature of `withSteps` makes both functions return the same type.
	return read === undefined ? codec.read(reader) : ((yield* read(reader)) as Value);
}

/**
 * Returns a `read` function that reads a value with `codec` and then converts it. It supports reading in steps if
 * `codec` does.
 */
export function readConverted<Read, Value>(
	codec: Readable<Read>,
	convert: (read: Read) => Value,
): Readable<Value>["read"] {
	return withSteps({ read: (reader: Reader) => convert(codec.read(reader)) }, function* (reader) {
		return convert(yield* readInSteps(codec, reader));
	}).read;
}

/**
 * Returns a `read` function with a fast path: if the next bytes equal `common.encoded`, it returns `common.value`
 * without decoding them. Anything else is left to `read`.
 */
export function readWithFastPath<Value>(
	common: { readonly encoded: Uint8Array; readonly value: Value },
	read: Readable<Value>["read"],
): Readable<Value>["read"] {
	const { encoded, value } = common;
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
 * Reads `count` elements with pauses, and passes them to `add`. Generators are slow, so each element is first read with
 * the plain `read`, from a reader that sees only the next few kilobytes. Only an element that does not fit into that
 * window is read again in steps.
 */
export function* readElements<Value>(
	reader: Reader,
	count: number,
	element: Readable<Value>,
	add: (value: Value) => unknown,
): Steps<void> {
	for (let remaining = count; remaining > 0; ) {
		const shortCount = readShortElements(reader, Math.min(remaining, elementsPerStep), element, add);
		if (shortCount === 0) {
			add(yield* readInSteps(element, reader));
			remaining--;
		} else {
			remaining -= shortCount;
		}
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
			reader.advanceTo(windowed);
		}
	} catch (error) {
		// An element that extends beyond the window looks truncated. `reader` is still at its start, so it can be read
		// again.
		if (errorCode(error) !== "MSGPACK_TRUNCATED") throw error;
	}

	return count;
}
