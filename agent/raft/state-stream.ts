import { ByteQueue } from "../../lib/collections/byte-queue.ts";
import { assert, DiscoError } from "../../lib/errors.ts";
import type { StoredSnapshot } from "./raft-store.ts";
import type { StateStream } from "./raft-transport.ts";

/**
 * When the leader sends a snapshot to a follower, the stream starts with the snapshot's `indexOffset` in this many
 * bytes. The state follows.
 */
const headBytes = 8;

/** Returns the stream that sends a stored snapshot to a follower. */
export function createStateStream({ head, pieces }: StoredSnapshot): StateStream {
	const headPiece = new Uint8Array(headBytes);
	new DataView(headPiece.buffer).setBigUint64(0, BigInt(head.indexOffset));
	const allPieces = [headPiece, ...pieces];
	return { sizeBytes: allPieces.reduce((sum, piece) => sum + piece.length, 0), pieces: allPieces };
}

/**
 * Receives the state of a snapshot. Fails with `SNAPSHOT_INVALID` if it ends too early, or with the error of `chunks`.
 */
export async function receiveState(
	chunks: AsyncIterable<Uint8Array>,
): Promise<{ readonly indexOffset: number; readonly pieces: Uint8Array[] }> {
	const state = new ByteQueue();
	const head = new Uint8Array(headBytes);
	let headBytesRead = 0;

	for await (const chunk of chunks) {
		// The head may be split across chunks. Once it is complete, `headPart` is empty.
		const headPart = chunk.subarray(0, Math.max(0, headBytes - headBytesRead));
		head.set(headPart, headBytesRead);
		headBytesRead += headPart.length;
		// Copy the data, because the chunk is a view of a buffer that is reused.
		if (chunk.length > headPart.length) state.push(chunk.slice(headPart.length));
	}

	if (headBytesRead < headBytes) throw new DiscoError("SNAPSHOT_INVALID", "the snapshot from the leader was truncated");
	const indexOffset = Number(new DataView(head.buffer).getBigUint64(0));
	assert(Number.isSafeInteger(indexOffset), "indexes are safe integers");
	return { indexOffset, pieces: state.takePieces() };
}
