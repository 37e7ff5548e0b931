import { Readable } from "node:stream";
import { createGzip, type ZlibOptions } from "node:zlib";

/**
 * Size of the input that zlib receives per step, and of its output buffer. Both are large, because each step in the
 * thread pool needs a turn of the event loop, and turns are long on a busy agent.
 */
const inputBytesPerStep = 1024 * 1024;
const outputBufferBytes = 256 * 1024;

/**
 * Compresses data that consists of several pieces. The number of steps depends on the total size, not on the number of
 * pieces.
 */
export async function gzipPieces(pieces: readonly Uint8Array[], options: ZlibOptions): Promise<readonly Uint8Array[]> {
	const steps = Readable.from(batchPieces(pieces), { highWaterMark: 1 });
	const compressed: Buffer[] = [];
	for await (const piece of steps.pipe(createGzip({ ...options, chunkSize: outputBufferBytes })))
		compressed.push(piece as Buffer);
	return compressed;
}

/** Joins consecutive pieces into buffers of at least `inputBytesPerStep`; only the last one may be smaller. */
function* batchPieces(pieces: readonly Uint8Array[]): Generator<Uint8Array> {
	let first = 0;
	let bytes = 0;

	for (const [at, { length }] of pieces.entries()) {
		bytes += length;
		if (bytes < inputBytesPerStep && at < pieces.length - 1) continue;
		yield Buffer.concat(pieces.slice(first, at + 1), bytes);
		first = at + 1;
		bytes = 0;
	}
}
