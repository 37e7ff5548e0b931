import { Readable } from "node:stream";
import { createGzip, type ZlibOptions } from "node:zlib";

/**
 * Size of the text that zlib gets at a time, and of the buffer for its result. Each step in the thread pool needs a turn of the event loop, and the turns of a busy
 * agent are long.
 */
const stepBytes = 1024 * 1024;
const resultBytes = 256 * 1024;

/** Compresses a text that consists of pieces. The number of steps depends on its size, not on the number of pieces. */
export async function gzipPieces(pieces: readonly Uint8Array[], options: ZlibOptions): Promise<readonly Uint8Array[]> {
	const steps = Readable.from(joinedPieces(pieces), { highWaterMark: 1 });
	const compressed: Buffer[] = [];
	for await (const piece of steps.pipe(createGzip({ ...options, chunkSize: resultBytes })))
		compressed.push(piece as Buffer);
	return compressed;
}

function* joinedPieces(pieces: readonly Uint8Array[]): Generator<Uint8Array> {
	let first = 0;
	let bytes = 0;
	for (const [at, { length }] of pieces.entries()) {
		bytes += length;
		if (bytes < stepBytes && at < pieces.length - 1) continue;
		yield Buffer.concat(pieces.slice(first, at + 1), bytes);
		first = at + 1;
		bytes = 0;
	}
}
