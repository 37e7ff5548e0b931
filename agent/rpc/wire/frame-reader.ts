import { decodeFrame, type FrameHeader, frameHeaderBytes } from "./yamux-frame.ts";

/** Handles the frames that a session receives. */
export interface FrameHandler {
	/** Returns the number of body bytes that follow the header. */
	onHeader(header: FrameHeader): number;
	/**
	 * Receives part of the frame's body. `part` is a view, which is valid only as long as the chunk that it came from.
	 */
	onBody(header: FrameHeader, part: Uint8Array): void;
	/** Called when the whole frame has arrived. */
	onEnd(header: FrameHeader): void;
}

/** Splits a stream's chunks into frames as they arrive, without copying. Parts of a body are passed on immediately. */
export class FrameReader {
	readonly #handler: FrameHandler;
	/** Buffers a header that has only partly arrived. */
	readonly #partial = new Uint8Array(frameHeaderBytes);
	#partialBytes = 0;
	/** The frame whose body is arriving, and the number of bytes that are still missing. */
	#header: FrameHeader | undefined;
	#leftBytes = 0;

	constructor(handler: FrameHandler) {
		this.#handler = handler;
	}

	/** Fails with `YAMUX_INVALID`, or with any error of the handler. Do not call it again after an error. */
	push(chunk: Uint8Array): void {
		for (let at = 0; at < chunk.length; )
			at = this.#header === undefined ? this.#takeHeader(chunk, at) : this.#takeBody(this.#header, chunk, at);
	}

	/** Reads header bytes from the chunk, and returns the offset after them. */
	#takeHeader(chunk: Uint8Array, at: number): number {
		if (this.#partialBytes === 0 && chunk.length - at >= frameHeaderBytes) {
			this.#begin(decodeFrame(chunk, at));
			return at + frameHeaderBytes;
		}

		const part = chunk.subarray(at, at + frameHeaderBytes - this.#partialBytes);
		this.#partial.set(part, this.#partialBytes);
		this.#partialBytes += part.length;
		if (this.#partialBytes === frameHeaderBytes) {
			this.#partialBytes = 0;
			this.#begin(decodeFrame(this.#partial));
		}

		return at + part.length;
	}

	#begin(header: FrameHeader): void {
		this.#leftBytes = this.#handler.onHeader(header);
		if (this.#leftBytes === 0) this.#handler.onEnd(header);
		else this.#header = header;
	}

	#takeBody(header: FrameHeader, chunk: Uint8Array, at: number): number {
		const part = chunk.subarray(at, at + this.#leftBytes);
		this.#leftBytes -= part.length;
		this.#handler.onBody(header, part);

		if (this.#leftBytes === 0) {
			this.#header = undefined;
			this.#handler.onEnd(header);
		}

		return at + part.length;
	}
}
