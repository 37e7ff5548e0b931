import { decodeFrame, type FrameHeader, frameHeaderBytes } from "./yamux-frame.ts";

/** Handles the frames that a yamux session receives. */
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

/**
 * Splits a connection's chunks into yamux frames as they arrive. Parts of a body are passed on immediately, without
 * copying.
 */
export class FrameReader {
	readonly #handler: FrameHandler;
	/** Buffers a header that has only partly arrived. */
	readonly #partialHeader = new Uint8Array(frameHeaderBytes);
	#partialHeaderBytes = 0;
	/** The frame whose body is arriving, and the number of bytes that are still missing. */
	#header: FrameHeader | undefined;
	#remainingBytes = 0;

	constructor(handler: FrameHandler) {
		this.#handler = handler;
	}

	/**
	 * Processes the next chunk. Fails with `YAMUX_INVALID`, or with any error of the handler. Do not call it again after
	 * an error.
	 */
	push(chunk: Uint8Array): void {
		let offset = 0;
		while (offset < chunk.length) {
			if (this.#header === undefined) offset = this.#readHeader(chunk, offset);
			else offset = this.#readBody(this.#header, chunk, offset);
		}
	}

	/** Reads header bytes from the chunk, and returns the offset after them. */
	#readHeader(chunk: Uint8Array, offset: number): number {
		if (this.#partialHeaderBytes === 0 && chunk.length - offset >= frameHeaderBytes) {
			this.#beginFrame(decodeFrame(chunk, offset));
			return offset + frameHeaderBytes;
		}

		const part = chunk.subarray(offset, offset + frameHeaderBytes - this.#partialHeaderBytes);
		this.#partialHeader.set(part, this.#partialHeaderBytes);
		this.#partialHeaderBytes += part.length;
		if (this.#partialHeaderBytes === frameHeaderBytes) {
			this.#partialHeaderBytes = 0;
			this.#beginFrame(decodeFrame(this.#partialHeader));
		}

		return offset + part.length;
	}

	#beginFrame(header: FrameHeader): void {
		this.#remainingBytes = this.#handler.onHeader(header);
		if (this.#remainingBytes === 0) this.#handler.onEnd(header);
		else this.#header = header;
	}

	/** Passes the chunk's body bytes to the handler, and returns the offset after them. */
	#readBody(header: FrameHeader, chunk: Uint8Array, offset: number): number {
		const part = chunk.subarray(offset, offset + this.#remainingBytes);
		this.#remainingBytes -= part.length;
		this.#handler.onBody(header, part);

		if (this.#remainingBytes === 0) {
			this.#header = undefined;
			this.#handler.onEnd(header);
		}

		return offset + part.length;
	}
}
