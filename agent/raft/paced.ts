import type { Clock } from "../../lib/env/index.ts";

/** The number of bytes that are passed on between two pauses. Processing that much takes a few milliseconds. */
const sliceBytes = 512 * 1024;

/**
 * Passes on the pieces of a snapshot, and pauses after every `sliceBytes`, so that processing a large snapshot does not
 * block the event loop.
 */
export async function* paced(
	pieces: Iterable<Uint8Array>,
	yieldToEventLoop: () => Promise<void>,
): AsyncGenerator<Uint8Array, void, undefined> {
	let sincePauseBytes = 0;
	for (const piece of pieces) {
		yield piece;

		sincePauseBytes += piece.length;
		if (sincePauseBytes < sliceBytes) continue;
		sincePauseBytes = 0;
		await yieldToEventLoop();
	}
}

/** Returns a function that yields to the event loop, so that other tasks, such as Raft's heartbeats, can run. */
export function createYielder(clock: Clock): () => Promise<void> {
	return () => new Promise((resolve) => void clock.after(0, resolve));
}
