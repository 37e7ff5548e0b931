import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type Readable, Reader, readInSteps, ValueEndFinder } from "../../../lib/msgpack/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { Parse } from "../../util/stream/index.ts";

/**
 * Decodes a reply: either a codec, or an object that receives the encoded bytes, for example to look them up in a
 * cache.
 */
export type ReplyReader<Value> = Readable<Value> | { readEncoded(encoded: Uint8Array): Steps<Value> };

/**
 * Limits the argument of a call: its total number of MessagePack values, its number of maps, and the members of any one
 * map.
 */
const valuesMax = 524_288;
const mapsMax = 65_536;
const membersMax = 65_536;
/** Messages with up to this many values are read without yielding to the event loop, which is faster. */
const smallValuesMax = 4096;
/** Replies up to this size are read without yielding to the event loop, which is faster. */
const smallBytesMax = 32 * 1024;

/**
 * Returns a parser for one MessagePack value. While the value is incomplete, each call only scans the new bytes for its
 * end, resuming where the previous scan stopped. The value is decoded once, when all of it has arrived. This parser is
 * meant for small values such as headers, because it never yields to the event loop. Fails with `MESSAGE_TOO_LARGE`.
 */
export function messageParser<Value>(codec: Readable<Value>): Parse<Value> {
	const endFinder = new ValueEndFinder();
	return (buffer, offset) => {
		// The buffer may have moved since the last call, but the value still begins at the offset.
		const endOffset = offset + endFinder.find(buffer.subarray(offset));
		if (endFinder.count > smallValuesMax) throw tooLarge(`${smallValuesMax} values`);
		return { value: codec.read(new Reader(buffer, offset)), endOffset };
	};
}

/**
 * The result of parsing a call's argument:
 *
 * - `argument`: the decoded value, if it is small.
 * - `steps`: a generator that decodes a large value in time slices.
 * - `refusal`: a `MESSAGE_TOO_LARGE` error, if the value exceeds a limit and was skipped.
 */
export type ParsedArgument<Value> =
	| { readonly argument: Value }
	| { readonly steps: Steps<Value> }
	| { readonly refusal: DiscoError };

/** Works like `messageParser` for the argument of a call. */
export function argumentParser<Value>(codec: Readable<Value>): Parse<ParsedArgument<Value>> {
	const endFinder = new ValueEndFinder();
	return (buffer, offset) => {
		const endOffset = offset + endFinder.find(buffer.subarray(offset));
		const exceededLimit = findExceededLimit(endFinder);
		if (exceededLimit !== undefined) return { value: { refusal: tooLarge(exceededLimit) }, endOffset };

		const reader = new Reader(buffer, offset);
		const value =
			endFinder.count > smallValuesMax ? { steps: readInSteps(codec, reader) } : { argument: codec.read(reader) };
		return { value, endOffset };
	};
}

function findExceededLimit(endFinder: ValueEndFinder): string | undefined {
	if (endFinder.count > valuesMax) return `${valuesMax} values`;
	if (endFinder.mapCount > mapsMax) return `${mapsMax} maps`;
	return endFinder.membersMax > membersMax ? `${membersMax} members in one map` : undefined;
}

function tooLarge(exceededLimit: string): DiscoError {
	return new DiscoError(
		"MESSAGE_TOO_LARGE",
		`the message has more than ${exceededLimit}; send less data in each request`,
	);
}

/**
 * Works like `messageParser` for replies, which can be long lists. A long reply is decoded in time slices, so the
 * parser returns a promise in place of its value.
 */
export function replyParser<Value>(reply: ReplyReader<Value>): Parse<Value | Promise<Value>> {
	const endFinder = new ValueEndFinder();
	return (buffer, offset) => {
		const endOffset = offset + endFinder.find(buffer.subarray(offset));
		const encoded = buffer.subarray(offset, endOffset);
		return {
			value: inSlices("read" in reply ? readReply(reply, encoded) : reply.readEncoded(encoded), nodeClock),
			endOffset,
		};
	};
}

/** Returns the steps that read a complete reply. */
export function* readReply<Value>(codec: Readable<Value>, encoded: Uint8Array): Steps<Value> {
	const reader = new Reader(encoded);
	return encoded.length <= smallBytesMax ? codec.read(reader) : yield* readInSteps(codec, reader);
}
