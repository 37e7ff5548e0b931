import { ByteQueue } from "../../../lib/collections/byte-queue.ts";
import type { Address, Connection } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";

/**
 * The flow control window: how many bytes a stream may send before the receiver grants more, and therefore how many the
 * receiver has to buffer.
 */
export const windowBytes = 256 * 1024;

/** The functions of a session that its streams use. */
export interface StreamSession {
	/** Sends a data frame. */
	data(stream: number, bytes: Uint8Array): void;
	/** Sends a window update, which allows the peer to send this many additional bytes. */
	grant(stream: number, bytes: number): void;
	/** Sends FIN, which means that this side has stopped sending. */
	finish(stream: number): void;
	/** Removes the stream from the session. Called when both directions have ended. */
	forget(stream: number): void;
}

/** One stream of a yamux session. Callers use it as a `Connection`. */
export class YamuxStream implements Connection {
	readonly id: number;
	readonly remote: Address;
	readonly #session: StreamSession;
	readonly #chunks = new ByteQueue();
	#wakeReader: () => void = () => undefined;
	#sendWindow = windowBytes;
	#blockedWriters: (() => void)[] = [];
	/** The number of bytes that the peer may still send. */
	#receiveWindow = windowBytes;
	// The number of bytes that were read since the last window update was sent.
	#readBytes = 0;
	#sentFin = false;
	/** True once this side has closed the stream. Data that still arrives is dropped. */
	#dropsIncoming = false;
	#receivedFin = false;
	#error: DiscoError | undefined;
	#peerEndListener: (() => void) | undefined;

	constructor(session: StreamSession, id: number, remote: Address) {
		this.#session = session;
		this.id = id;
		this.remote = remote;
	}

	get incoming(): AsyncIterable<Uint8Array> {
		return this.#read();
	}

	/** Returns the next chunk that has arrived, or undefined. Never waits. */
	take(): Uint8Array | undefined {
		const chunk = this.#chunks.shift();
		if (chunk !== undefined) this.#countConsumed(chunk.length);
		return chunk;
	}

	/**
	 * The reason why nothing more will arrive: the peer has stopped sending, or the stream has failed or was closed.
	 * Chunks that have already arrived can still be taken.
	 */
	get endReason(): DiscoError | undefined {
		if (this.#error !== undefined) return this.#error;
		return this.#receivedFin || this.#dropsIncoming ? peerClosedError() : undefined;
	}

	/**
	 * Calls the listener whenever data arrives or the stream ends. A new listener replaces the previous one. Do not
	 * combine this with `incoming`.
	 */
	onReadable(listener: () => void): void {
		this.#wakeReader = listener;
	}

	/** Sends the bytes as the peer's window allows, and resolves when all of them have been handed to the session. */
	async write(bytes: Uint8Array): Promise<void> {
		for (let offset = 0; offset < bytes.length; ) {
			this.#assertOpen();
			const size = Math.min(bytes.length - offset, this.#sendWindow);
			if (size === 0) {
				await new Promise<void>((resolve) => this.#blockedWriters.push(resolve));
				continue;
			}

			this.#sendWindow -= size;
			this.#session.data(this.id, bytes.subarray(offset, offset + size));
			offset += size;
		}

		this.#assertOpen();
	}

	/**
	 * Calls the listener once, when the peer has stopped sending or the stream has failed. A new listener replaces the
	 * previous one.
	 */
	onPeerEnd(listener: () => void): void {
		if (this.#receivedFin || this.#error !== undefined) listener();
		else this.#peerEndListener = listener;
	}

	/** Stops sending, and drops everything that the peer still sends. */
	async close(): Promise<void> {
		this.closeWrite();
		this.#dropsIncoming = true;
		for (const { length } of this.#chunks.takePieces()) this.#countConsumed(length);
		this.#wakeReader();
	}

	/** Stops sending. The stream can still be read. */
	closeWrite(): void {
		if (this.#sentFin || this.#error !== undefined) return;
		this.#sentFin = true;
		this.#session.finish(this.id);
		if (this.#receivedFin) this.#session.forget(this.id);
	}

	/**
	 * Called by the session when data arrives. Fails with `YAMUX_INVALID` if the peer sends more than its window allows.
	 */
	onData(bytes: Uint8Array): void {
		this.#receiveWindow -= bytes.length;
		if (this.#receiveWindow < 0)
			throw new DiscoError("YAMUX_INVALID", `stream ${this.id} sent more data than its window allows`);
		if (this.#dropsIncoming) this.#countConsumed(bytes.length);
		else this.#chunks.push(bytes);
		this.#wakeReader();
	}

	/** Called by the session when the peer increases the send window. */
	onWindowUpdate(bytes: number): void {
		this.#sendWindow += bytes;
		for (const resume of this.#blockedWriters.splice(0)) resume();
	}

	/** Called by the session when the peer has stopped sending (FIN). */
	onFin(): void {
		this.#receivedFin = true;
		this.#wakeReader();
		this.#notifyPeerEnd();
		if (this.#sentFin) this.#session.forget(this.id);
	}

	/** Called by the session when the stream is reset or the session ends. */
	fail(error: DiscoError): void {
		this.#error ??= error;
		this.#wakeReader();
		this.#notifyPeerEnd();
		for (const resume of this.#blockedWriters.splice(0)) resume();
	}

	#notifyPeerEnd(): void {
		const listener = this.#peerEndListener;
		this.#peerEndListener = undefined;
		listener?.();
	}

	async *#read(): AsyncGenerator<Uint8Array> {
		for (;;) {
			const chunk = this.take();
			if (chunk !== undefined) {
				yield chunk;
				continue;
			}

			if (this.#error !== undefined) throw this.#error;
			if (this.#receivedFin || this.#dropsIncoming) return;
			await new Promise<void>((resolve) => {
				this.#wakeReader = resolve;
			});
		}
	}

	/** Grants the peer more bytes when half of the window has been read, as Consul does. */
	#countConsumed(bytes: number): void {
		this.#readBytes += bytes;
		if (this.#readBytes < windowBytes / 2 || this.#receivedFin) return;
		this.#receiveWindow += this.#readBytes;
		this.#session.grant(this.id, this.#readBytes);
		this.#readBytes = 0;
	}

	#assertOpen(): void {
		if (this.#error !== undefined) throw this.#error;
		if (this.#sentFin) throw new DiscoError("CONNECTION_LOST", "the stream is closed", { retryable: true });
	}
}

function peerClosedError(): DiscoError {
	return new DiscoError("CONNECTION_LOST", "the peer closed the stream", { retryable: true });
}
