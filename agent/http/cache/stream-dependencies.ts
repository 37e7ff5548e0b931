import { endsEvent, idOfEvent, isErrorEvent } from "../wire/event-frames.ts";

/** An event of a stream, or a part of a long one. */
export interface StreamPart {
	/** The head of the answer, in the first part. That part contains no event. */
	readonly head: string | undefined;
	readonly chunk: Buffer;
	readonly id: string | undefined;
	readonly endsEvent: boolean;
	/** Whether the stream has failed. It then ends, so it must not be shared with others. */
	readonly isError: boolean;
}

/** A longer event is divided between two of its pieces, so that only the part is copied that its clients read next. */
const partBytesUsual = 64 * 1024;

/** Joins the pieces of an event stream to parts. No part contains more than one event. The first one has the `head` of the answer. */
export async function* partsOf(head: string, pieces: AsyncIterable<Uint8Array | string>): AsyncGenerator<StreamPart> {
	let collected: (Uint8Array | string)[] = [];
	let length = 0;
	let id: string | undefined;
	let isFirst = true;
	let isInEvent = false;
	for await (const piece of pieces) {
		if (!isInEvent) id = idOfEvent(piece);
		isInEvent = !endsEvent(piece);
		collected.push(piece);
		length += piece.length;
		if (isInEvent && length < partBytesUsual) continue;
		yield {
			head: isFirst ? head : undefined,
			chunk: chunkOf(collected),
			id,
			endsEvent: !isInEvent,
			isError: isErrorEvent(piece),
		};
		[collected, length, isFirst] = [[], 0, false];
	}
}

/** Returns the pieces as one chunk of HTTP (RFC 9112 section 7.1). */
export function chunkOf(pieces: readonly (Uint8Array | string)[]): Buffer {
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
