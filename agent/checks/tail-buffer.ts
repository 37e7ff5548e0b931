/**
 * Keeps the last `sizeBytesMax` bytes of a stream, because checks show only the end of a long output. It also counts
 * all bytes that were written.
 */
export interface TailBuffer {
	/** Number of bytes written so far, including those that were dropped. */
	readonly writtenBytes: number;
	write(chunk: Uint8Array): void;
	text(): string;
}

export function createTailBuffer(sizeBytesMax: number): TailBuffer {
	let tail = Buffer.alloc(0);
	let writtenBytes = 0;

	return {
		get writtenBytes() {
			return writtenBytes;
		},
		write(chunk) {
			writtenBytes += chunk.length;
			const joined = chunk.length >= sizeBytesMax ? Buffer.from(chunk) : Buffer.concat([tail, chunk]);
			tail = joined.length > sizeBytesMax ? joined.subarray(joined.length - sizeBytesMax) : joined;
		},
		text: () => tail.toString("utf8"),
	};
}

/**
 * Returns the buffered output. If part of it was dropped, the first line shows the captured and the total size, as in
 * Consul.
 */
export function formatCapturedOutput(buffer: TailBuffer): string {
	const tail = buffer.text();
	const keptBytes = Buffer.byteLength(tail);
	return buffer.writtenBytes > keptBytes ? `Captured ${keptBytes} of ${buffer.writtenBytes} bytes\n...\n${tail}` : tail;
}
