import type { Steps } from "../steps.ts";
import type { Reader } from "./reader.ts";

/** Number of bytes that are read between two pauses. */
const stepBytes = 32 * 1024;

interface Readable<Value> {
	read(reader: Reader): Value;
}

/** The keys are the `read` functions, so that a codec that copies another one and replaces `read` is not read with the other one's steps. */
const stepsByRead = new WeakMap<object, (reader: Reader) => Steps<unknown>>();

/** Registers a function that does the same as the codec's `read` in steps, and returns the codec. */
export function withSteps<Value, Codec extends Readable<Value>>(
	codec: Codec & Readable<Value>,
	read: (reader: Reader) => Steps<Value>,
): Codec {
	stepsByRead.set(codec.read, read);
	return codec;
}

/** Reads a value, with pauses between the elements of its outer lists and maps. */
export function* readInSteps<Value>(codec: Readable<Value>, reader: Reader): Steps<Value> {
	const read = stepsByRead.get(codec.read);
	// `withSteps` has checked that both functions return the same type.
	return read === undefined ? codec.read(reader) : ((yield* read(reader)) as Value);
}

/** Calls `readOne` `count` times, with pauses. */
export function* repeatInSteps(reader: Reader, count: number, readOne: () => unknown): Steps<void> {
	let pauseAt = reader.offset + stepBytes;
	for (let at = 0; at < count; at++) {
		readOne();
		if (reader.offset < pauseAt && at % elementsPerStep !== elementsPerStep - 1) continue;
		pauseAt = reader.offset + stepBytes;
		yield;
	}
}

/** An element of one byte can become a record with many fields. */
const elementsPerStep = 1024;
