import { ByteQueue } from "../../../lib/collections/byte-queue.ts";
import { concatBytes } from "../../../lib/collections/bytes.ts";
import type { Clock, Connection, Timer } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { FrameReader } from "./frame-reader.ts";
import { encodeFrame, type FrameHeader, flags } from "./yamux-frame.ts";
import { windowBytes, YamuxStream } from "./yamux-stream.ts";

const pingEveryMs = 30_000;
const pingTimeoutMs = 10_000;
/** A client sends a ping if it has received nothing for this long after sending data. */
const silenceMs = 1_000;
/**
 * After that ping, the client waits for this many intervals of `silenceMs` before it closes the session. The total
 * equals Raft's default timeout for an unresponsive server.
 */
const probeIntervals = 5;
/** Limits the open streams of a session. Any additional stream that the peer opens is reset. */
const streamsMax = 16_384;
const sessionClosedError = () => new DiscoError("CONNECTION_LOST", "the session was closed", { retryable: true });

/**
 * Multiplexes many streams over one connection (HashiCorp's yamux, version 0). Each stream has a flow control window of
 * 256 KiB in each direction.
 *
 * A ping is sent every 30 s, and the session is closed if no reply arrives within 10 s. A client detects a dead
 * connection sooner: if nothing arrives within a second after it sent data, it sends a ping immediately and waits 5 s
 * for a reply.
 */
export class YamuxSession {
	readonly #connection: Connection;
	readonly #clock: Clock;
	readonly #onStream: (stream: YamuxStream) => void;
	readonly #onEnd: () => void;
	readonly #streams = new Map<number, YamuxStream>();
	#nextId: number;
	/**
	 * The frames for the next write, which happens at the end of this turn of the event loop or after the write in
	 * progress.
	 */
	#outbox: Uint8Array[] = [];
	#flushTimer: Timer | undefined;
	#isWriting = false;
	#pendingPing: { readonly value: number; readonly timer: Timer } | undefined;
	#pingTimer: Timer | undefined;
	#nextPingValue = 0;
	/** The ping that `retire` has sent, and the function to call when its reply arrives. */
	#retirement: { readonly value: number; readonly resolve: () => void } | undefined;
	/** True on the client side, which expects the peer to reply to the data that it sends. */
	readonly #expectsReplies: boolean;
	/** Starts when data is sent, and keeps running until something has been received since the last send. */
	#silenceTimer: Timer | undefined;
	/** Whether anything has arrived since `#watchSilence` last ran. */
	#hasReceived = false;
	/** Whether data has been sent since something last arrived. */
	#sentSinceReceive = false;
	#receivedGoAway = false;
	#endReason: DiscoError | undefined;

	/** `onStream` receives each stream that the peer opens. */
	constructor(options: {
		readonly connection: Connection;
		readonly clock: Clock;
		readonly side: "client" | "server";
		readonly onStream?: (stream: YamuxStream) => void;
		readonly onEnd?: () => void;
	}) {
		this.#connection = options.connection;
		this.#clock = options.clock;
		this.#onStream = options.onStream ?? ((stream) => void stream.close());
		this.#onEnd = options.onEnd ?? (() => undefined);
		// Clients open streams with odd IDs, and servers with even IDs.
		this.#nextId = options.side === "client" ? 1 : 2;
		this.#expectsReplies = options.side === "client";

		this.#schedulePing();
		void this.#readLoop();
	}

	get isOpen(): boolean {
		return this.#endReason === undefined && !this.#receivedGoAway;
	}

	get streamCount(): number {
		return this.#streams.size;
	}

	/** Opens a new stream. Fails with `CONNECTION_LOST` if the session has ended or the peer accepts no more streams. */
	open(): YamuxStream {
		if (!this.isOpen) throw this.#endReason ?? sessionClosedError();
		const id = this.#nextId;
		this.#nextId += 2;
		const stream = this.#addStream(id);
		this.#send({ type: "window", flags: flags.syn, stream: id, length: 0 });
		return stream;
	}

	/**
	 * Asks the peer not to open new streams on this session, and resolves when the peer has read that request. Streams in
	 * use can still finish. Call it only once.
	 */
	retire(): Promise<void> {
		if (this.#endReason !== undefined) return Promise.resolve();
		return new Promise((resolve) => {
			const value = this.#nextPingValue++;
			this.#retirement = { value, resolve };
			this.#send({ type: "go-away", flags: 0, stream: 0, length: 0 });
			// Frames arrive in order, so the reply to this ping proves that the peer has read the go-away.
			this.#send({ type: "ping", flags: flags.syn, stream: 0, length: value });
		});
	}

	/** Notifies the peer and fails all streams with this error. Idempotent. */
	async close(reason = sessionClosedError()): Promise<void> {
		if (this.#endReason !== undefined) return;
		this.#send({ type: "go-away", flags: 0, stream: 0, length: 0 });
		await this.#flush();
		this.#end(reason);
	}

	#addStream(id: number): YamuxStream {
		const stream = new YamuxStream(
			{
				data: (streamId, bytes) =>
					this.#send({ type: "data", flags: 0, stream: streamId, length: bytes.length }, bytes),
				grant: (streamId, length) => this.#send({ type: "window", flags: 0, stream: streamId, length }),
				finish: (streamId) => this.#send({ type: "window", flags: flags.fin, stream: streamId, length: 0 }),
				forget: (streamId) => void this.#streams.delete(streamId),
			},
			id,
			this.#connection.remote,
		);
		this.#streams.set(id, stream);
		return stream;
	}

	/**
	 * Queues a frame for sending. Frames from one turn of the event loop are written together, as are those queued during
	 * a write. Under load, one write therefore serves many callers.
	 */
	#send(header: FrameHeader, body?: Uint8Array): void {
		if (this.#endReason !== undefined) return;
		if (this.#expectsReplies && body !== undefined) this.#expectReply();
		this.#outbox.push(encodeFrame(header));
		if (body !== undefined) this.#outbox.push(body);
		if (!this.#isWriting) this.#flushTimer ??= this.#clock.after(0, () => void this.#flush());
	}

	/** Writes the queued frames. Never throws: an error closes the session. */
	async #flush(): Promise<void> {
		this.#flushTimer?.cancel();
		this.#flushTimer = undefined;
		if (this.#isWriting) return;

		this.#isWriting = true;
		try {
			while (this.#outbox.length > 0 && this.#endReason === undefined) {
				const parts = this.#outbox;
				this.#outbox = [];
				await this.#connection.write(joinParts(parts));
			}
		} catch (error) {
			this.#end(toConnectionError(error));
		}
		this.#isWriting = false;
	}

	async #readLoop(): Promise<void> {
		// Collect the body of a frame and pass it on in one piece, because every attempt to parse an incomplete message
		// throws an exception, which is slow.
		const body = new ByteQueue();
		const frames = new FrameReader({
			onHeader: (header) => this.#handleHeader(header),
			onBody: (_, part) => body.push(part),
			onEnd: (header) => {
				if (body.sizeBytes > 0) this.#streams.get(header.stream)?.onData(joinParts(body.takePieces()));
				this.#handleFrame(header);
			},
		});

		try {
			const chunks = this.#connection.incoming[Symbol.asyncIterator]();
			while (this.#endReason === undefined) {
				const next = await chunks.next();
				if (next.done === true)
					throw new DiscoError("CONNECTION_LOST", "the peer closed the connection", { retryable: true });
				this.#hasReceived = true;
				this.#sentSinceReceive = false;
				frames.push(next.value);
			}
		} catch (error) {
			this.#end(toConnectionError(error));
		}
	}

	/** Checks a frame's header, accepts a new stream, and returns the number of data bytes that follow. */
	#handleHeader({ type, flags: flagBits, stream, length }: FrameHeader): number {
		if (type === "data" && length > windowBytes)
			throw new DiscoError("YAMUX_INVALID", `a frame of ${length} bytes is larger than any window`);
		if ((type === "data" || type === "window") && (flagBits & flags.syn) !== 0) this.#accept(stream);
		return type === "data" ? length : 0;
	}

	#handleFrame(header: FrameHeader): void {
		if (header.type === "ping") this.#receivePing(header);
		else if (header.type === "go-away") this.#receivedGoAway = true;
		else this.#receiveOnStream(header);
	}

	#receivePing({ flags: flagBits, length }: FrameHeader): void {
		if ((flagBits & flags.syn) !== 0) {
			this.#send({ type: "ping", flags: flags.ack, stream: 0, length });
			return;
		}

		if (this.#retirement?.value === length) this.#retirement.resolve();
		if (this.#pendingPing?.value !== length) return;
		this.#pendingPing.timer.cancel();
		this.#pendingPing = undefined;
	}

	#receiveOnStream({ type, flags: flagBits, stream: id, length }: FrameHeader): void {
		const stream = this.#streams.get(id);
		// Frames of a stream that has ended may still arrive.
		if (stream === undefined) return;
		if (type === "window" && length > 0) stream.onWindowUpdate(length);
		if ((flagBits & flags.fin) !== 0) stream.onFin();

		if ((flagBits & flags.rst) === 0) return;
		this.#streams.delete(id);
		stream.fail(new DiscoError("CONNECTION_LOST", "the peer reset the stream", { retryable: true }));
	}

	#accept(id: number): void {
		if (this.#endReason !== undefined) return;

		const isOurId = id % 2 === this.#nextId % 2;
		if (isOurId || this.#streams.has(id))
			throw new DiscoError("YAMUX_INVALID", `the peer is not allowed to open stream ${id}`);
		if (this.#streams.size >= streamsMax) {
			this.#send({ type: "window", flags: flags.rst, stream: id, length: 0 });
			return;
		}

		const stream = this.#addStream(id);
		this.#send({ type: "window", flags: flags.ack, stream: id, length: 0 });
		this.#onStream(stream);
	}

	#expectReply(): void {
		this.#sentSinceReceive = true;
		if (this.#silenceTimer === undefined) this.#watchSilence();
	}

	/**
	 * Waits for one interval, and probes the peer if nothing has arrived by then. Keeps watching as long as a reply is
	 * outstanding.
	 */
	#watchSilence(): void {
		this.#hasReceived = false;
		this.#silenceTimer = this.#clock.after(silenceMs, () => {
			this.#silenceTimer = undefined;
			if (!this.#hasReceived) this.#probe();
			else if (this.#sentSinceReceive) this.#watchSilence();
		});
	}

	/**
	 * Sends a ping, and ends the session unless any data arrives in time. The wait is split into intervals, because a
	 * single timer could expire while this process is blocked. With intervals, the data that arrived in the meantime is
	 * read before the next one ends.
	 */
	#probe(intervalsLeft = probeIntervals): void {
		if (intervalsLeft === probeIntervals)
			this.#send({ type: "ping", flags: flags.syn, stream: 0, length: this.#nextPingValue++ });
		this.#silenceTimer = this.#clock.after(silenceMs, () => {
			this.#silenceTimer = undefined;
			if (this.#hasReceived) {
				// The peer is alive, so stop the countdown. It must not continue after `#watchSilence`, which resets
				// `#hasReceived`.
				if (this.#sentSinceReceive) this.#watchSilence();
				return;
			}

			if (intervalsLeft > 1) this.#probe(intervalsLeft - 1);
			else this.#end(new DiscoError("CONNECTION_LOST", "the peer has stopped responding", { retryable: true }));
		});
	}

	#schedulePing(): void {
		this.#pingTimer = this.#clock.after(pingEveryMs, () => {
			const value = this.#nextPingValue++;
			const timer = this.#clock.after(pingTimeoutMs, () =>
				this.#end(new DiscoError("CONNECTION_LOST", "the peer does not reply to pings", { retryable: true })),
			);
			this.#pendingPing = { value, timer };
			this.#send({ type: "ping", flags: flags.syn, stream: 0, length: value });
			this.#schedulePing();
		});
	}

	#end(error: DiscoError): void {
		if (this.#endReason !== undefined) return;
		this.#endReason = error;

		this.#pingTimer?.cancel();
		this.#flushTimer?.cancel();
		this.#pendingPing?.timer.cancel();
		this.#silenceTimer?.cancel();
		this.#retirement?.resolve();

		for (const stream of this.#streams.values()) stream.fail(error);
		this.#streams.clear();
		void this.#connection.close();
		this.#onEnd();
	}
}

function toConnectionError(error: unknown): DiscoError {
	return error instanceof DiscoError
		? error
		: new DiscoError("CONNECTION_LOST", errorMessage(error), { retryable: true });
}

/** Joins parts. A single part, which is the common case, is not copied. */
function joinParts(parts: readonly Uint8Array[]): Uint8Array {
	return (parts.length === 1 ? parts[0] : undefined) ?? concatBytes(parts);
}
