import { DiscoError } from "../../../lib/errors.ts";
import { Reader, readInSteps, ValueEnd } from "../../../lib/msgpack/index.ts";
import { inSlices } from "../../../lib/node/index.ts";
import type { Steps } from "../../../lib/steps.ts";
import type { Parse } from "../../../lib/stream/index.ts";

/** A codec. */
export interface ValueReader<Value> {
	read(reader: Reader): Value;
}

/** A codec, or a reader that needs the value's encoded bytes. */
export type ReplyReader<Value> = ValueReader<Value> | { readEncoded(encoded: Uint8Array): Steps<Value> };

/** Limits for a message that is read without pauses. */
const valuesMax = 262_144;
const mapsMax = 16_384;
const membersMax = 4096;
/** Replies up to this size are read without pauses, which is faster. */
const smallBytesMax = 32 * 1024;

/**
 * Returns a parser that reads a value only once, when all of it has arrived. Until then it only searches for the value's end, and
 * continues where the previous search stopped. A value that consists of too many values is passed over, and `refuse` gets the error
 * `MESSAGE_TOO_LARGE`.
 */
export function messageParser<Value>(
	codec: ValueReader<Value>,
	refuse: (error: Error) => Value = rethrow,
): Parse<Value> {
	const end = new ValueEnd();
	return (buffer, offset) => {
		// The buffer may have moved since the last call, but the value still begins at the offset.
		const endOffset = offset + end.find(buffer.subarray(offset));
		const excess = excessOf(end);
		if (excess === undefined) return { value: codec.read(new Reader(buffer, offset)), endOffset };
		const why = `the message has more than ${excess}; send less at a time`;
		return { value: refuse(new DiscoError("MESSAGE_TOO_LARGE", why)), endOffset };
	};
}

function excessOf(end: ValueEnd): string | undefined {
	if (end.count > valuesMax) return `${valuesMax} values`;
	if (end.mapCount > mapsMax) return `${mapsMax} maps`;
	return end.membersMax > membersMax ? `${membersMax} members in one map` : undefined;
}

function rethrow(error: Error): never {
	throw error;
}

/** Works like `messageParser` for replies, which can be long lists. They are read in slices, and the value is then a promise. */
export function replyParser<Value>(reply: ReplyReader<Value>): Parse<Value | Promise<Value>> {
	const end = new ValueEnd();
	return (buffer, offset) => {
		const endOffset = offset + end.find(buffer.subarray(offset));
		const encoded = buffer.subarray(offset, endOffset);
		return { value: inSlices("read" in reply ? readReply(reply, encoded) : reply.readEncoded(encoded)), endOffset };
	};
}

/** Returns the steps that read a complete reply. */
export function* readReply<Value>(codec: ValueReader<Value>, encoded: Uint8Array): Steps<Value> {
	const reader = new Reader(encoded);
	return encoded.length <= smallBytesMax ? codec.read(reader) : yield* readInSteps(codec, reader);
}
