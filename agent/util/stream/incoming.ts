import { DiscoError } from "../../../lib/errors.ts";
import { type Parse, ReceiveBuffer } from "./receive-buffer.ts";

/**
 * Reads from a byte stream regardless of its chunk boundaries. Each read returns either a given number of bytes, or one
 * value that a parser has decoded.
 */
export class Incoming {
	readonly #chunks: AsyncIterator<Uint8Array>;
	readonly #received = new ReceiveBuffer();
	#ended = false;

	constructor(chunks: AsyncIterable<Uint8Array>) {
		this.#chunks = chunks[Symbol.asyncIterator]();
	}

	/** Returns the next byte, or undefined at the end of the stream. */
	async byte(): Promise<number | undefined> {
		while (this.#received.sizeBytes === 0) if (!(await this.#readChunk())) return undefined;
		return this.#received.take(1)[0];
	}

	/**
	 * Returns exactly `count` bytes as a view that is valid until the next read. Fails with `STREAM_ENDED` if the stream
	 * ends first.
	 */
	async bytes(count: number): Promise<Uint8Array> {
		while (this.#received.sizeBytes < count) if (!(await this.#readChunk())) throw streamEndedError();
		return this.#received.take(count);
	}

	/**
	 * Reads one value. `parse` is called again with more data until the value is complete. Returns undefined if the
	 * stream ends before the value begins. Fails with `STREAM_ENDED` if it ends within the value, and with
	 * `MESSAGE_TOO_LARGE` if the value is still incomplete after `bytesMax` bytes.
	 */
	async value<Value>(parse: Parse<Value>, bytesMax: number): Promise<Value | undefined> {
		for (;;) {
			const found = this.#received.value(parse, bytesMax);
			if (found !== undefined) return found.value;

			const bufferedBytes = this.#received.sizeBytes;
			if (await this.#readChunk()) continue;
			if (bufferedBytes === 0) return undefined;
			throw streamEndedError();
		}
	}

	/** Yields the next `count` bytes as they arrive. The caller must read all of them. */
	async *stream(count: number): AsyncGenerator<Uint8Array> {
		for (let remaining = count; remaining > 0; ) {
			if (this.#received.sizeBytes === 0 && !(await this.#readChunk())) throw streamEndedError();
			const taken = this.#received.take(remaining);
			remaining -= taken.length;
			yield taken;
		}
	}

	/** Hands the stream over to another reader: yields the buffered bytes, and then all remaining chunks. */
	async *rest(): AsyncGenerator<Uint8Array> {
		const { sizeBytes } = this.#received;
		if (sizeBytes > 0) yield this.#received.take(sizeBytes).slice();

		for (;;) {
			const next = await this.#chunks.next();
			if (next.done === true) return;
			yield next.value;
		}
	}

	/** Waits for the next chunk and buffers it. Returns false at the end of the stream. */
	async #readChunk(): Promise<boolean> {
		if (this.#ended) return false;

		const next = await this.#chunks.next();
		if (next.done === true) {
			this.#ended = true;
			return false;
		}

		this.#received.push(next.value);
		return true;
	}
}

function streamEndedError(): DiscoError {
	return new DiscoError("STREAM_ENDED", "the peer closed the stream in the middle of a message", { retryable: true });
}
