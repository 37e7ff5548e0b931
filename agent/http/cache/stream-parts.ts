import { endsEvent, isErrorEvent, parseEventId } from "../wire/event-frames.ts";

/** An event of a stream, or a piece of a long event. */
export interface StreamPart {
	/** The head of the response. Only set in the first part, which contains no event. */
	readonly head: string | undefined;
	readonly chunk: Buffer;
	readonly id: string | undefined;
	readonly endsEvent: boolean;
	/** Whether the stream has failed. It ends afterwards, so it must not be shared with other clients. */
	readonly isError: boolean;
}

/** A longer event is split at a piece boundary, so that only the part that clients will read next is copied. */
const partBytesTarget = 64 * 1024;

/**
 * Groups the pieces of an event stream into parts. No part contains more than one event. The first part carries the
 * `head` of the response.
 */
export async function* toStreamParts(
	head: string,
	pieces: AsyncIterable<Uint8Array | string>,
): AsyncGenerator<StreamPart> {
	let collected: (Uint8Array | string)[] = [];
	let length = 0;
	let id: string | undefined;
	let isFirst = true;
	let isInEvent = false;

	for await (const piece of pieces) {
		if (!isInEvent) id = parseEventId(piece);
		isInEvent = !endsEvent(piece);
		collected.push(piece);
		length += piece.length;
		if (isInEvent && length < partBytesTarget) continue;

		yield {
			head: isFirst ? head : undefined,
			chunk: encodeChunk(collected),
			id,
			endsEvent: !isInEvent,
			isError: isErrorEvent(piece),
		};
		[collected, length, isFirst] = [[], 0, false];
	}
}

/** Encodes the pieces as one HTTP chunk (RFC 9112 section 7.1). */
export function encodeChunk(pieces: readonly (Uint8Array | string)[]): Buffer {
	const length = pieces.reduce((sum, piece) => sum + Buffer.byteLength(piece), 0);
	const size = `${length.toString(16)}\r\n`;
	const chunk = Buffer.alloc(size.length + length + 2);

	let at = 0;
	for (const piece of [size, ...pieces, "\r\n"]) {
		if (typeof piece === "string") at += chunk.write(piece, at);
		else {
			chunk.set(piece, at);
			at += piece.length;
		}
	}
	return chunk;
}
