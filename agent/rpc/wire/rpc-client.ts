import { type Address, type Clock, type Connection, type Network, pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { createDeadlines, type Deadlines } from "../../util/deadlines.ts";
import { firstBytes } from "./first-byte.ts";
import type { CalledMethod } from "./rpc.ts";
import { type CallOptions, RpcStream } from "./rpc-stream.ts";
import { YamuxSession } from "./yamux.ts";

const connectTimeoutMsDefault = 10_000;
/** Limits the number of idle streams that are kept for later calls. */
const idleStreamsMax = 32;
/**
 * After `replace`, the old connection is closed after this time at the latest. Calls that are still waiting for a reply
 * then fail with `CONNECTION_REPLACED` and are retried by their callers. That is safe because only reads wait this
 * long.
 */
const replaceGraceMs = 10_000;
/** How often `replace` checks whether the old connection is idle. */
const pollMs = 50;

/**
 * Calls one server over a yamux session, which multiplexes streams over one connection and is opened on demand. Each
 * call in progress has its own stream.
 */
export class RpcClient {
	readonly #network: Network;
	readonly #clock: Clock;
	readonly #connectTimeoutMs: number;
	readonly #deadlines: Deadlines;
	readonly #serverAddress: Address;
	#session: YamuxSession | undefined;
	#opening: Promise<YamuxSession> | undefined;
	#idleStreams: RpcStream[] = [];
	/** The streams that carry blocking queries. */
	readonly #blockingStreams = new Set<RpcStream>();
	#closed = false;

	constructor(options: {
		readonly network: Network;
		readonly clock: Clock;
		readonly to: Address;
		/** The tracker for call timeouts. Passing it lets several clients share one. */
		readonly deadlines?: Deadlines;
		readonly connectTimeoutMs?: number;
	}) {
		this.#connectTimeoutMs = options.connectTimeoutMs ?? connectTimeoutMsDefault;
		this.#network = options.network;
		this.#clock = options.clock;
		this.#deadlines = options.deadlines ?? createDeadlines(options.clock);
		this.#serverAddress = options.to;
	}

	/** Calls a method, connecting first if necessary. Fails with the errors of `RpcStream.call` and `Network.connect`. */
	async call<Argument, Reply>(
		method: CalledMethod<Argument, Reply>,
		argument: Argument,
		options: CallOptions,
	): Promise<Reply> {
		const session = this.#session?.isOpen === true ? this.#session : await this.#openSession();
		const stream = this.#acquireStream(session);
		if (options.isBlockingQuery === true) this.#blockingStreams.add(stream);

		try {
			return await stream.call(method, argument, options);
		} finally {
			this.#blockingStreams.delete(stream);
			const isCurrentSession = session === this.#session && !this.#closed;
			if (stream.isUsable && isCurrentSession && this.#idleStreams.length < idleStreamsMax)
				this.#idleStreams.push(stream);
			else void stream.close();
		}
	}

	/**
	 * Fails the blocking queries in progress with `NO_LEADER`. Called when this client's server is no longer the leader.
	 */
	abortBlockingQueries(): void {
		if (this.#blockingStreams.size === 0) return;
		const error = new DiscoError("NO_LEADER", "another server has become the leader; try again", { retryable: true });
		for (const stream of this.#blockingStreams) stream.fail(error);
	}

	/**
	 * Switches later calls to a new connection, and resolves when the old one is closed. Calls in progress get a grace
	 * period to finish on the old one.
	 */
	async replace(): Promise<void> {
		// Wait for a connection that is still being opened, because it may use the old settings and must then be replaced
		// too.
		await this.#opening?.catch(() => undefined);
		const oldSession = this.#session;
		if (oldSession === undefined) return;

		this.#session = undefined;
		for (const stream of this.#idleStreams.splice(0)) void stream.close();

		const deadlineMs = this.#clock.monotonicMs() + replaceGraceMs;
		while (oldSession.streamCount > 0 && oldSession.isOpen && this.#clock.monotonicMs() < deadlineMs)
			await pause(pollMs, this.#clock);

		const reason = "the connection was replaced because this agent's certificate has changed";
		await oldSession.close(new DiscoError("CONNECTION_REPLACED", reason, { retryable: true }));
	}

	async close(): Promise<void> {
		this.#closed = true;
		this.#idleStreams = [];
		// If opening fails, the call that needed the connection reports the error.
		await this.#opening?.catch(() => undefined);
		await this.#session?.close();
	}

	#acquireStream(session: YamuxSession): RpcStream {
		for (let idle = this.#idleStreams.pop(); idle !== undefined; idle = this.#idleStreams.pop())
			if (idle.isUsable) return idle;
		return new RpcStream(session.open(), this.#deadlines);
	}

	/** Opens a session. Calls that arrive in the meantime wait for the same session. */
	#openSession(): Promise<YamuxSession> {
		this.#opening ??= this.#connect().finally(() => {
			this.#opening = undefined;
		});
		return this.#opening;
	}

	async #connect(): Promise<YamuxSession> {
		const connection: Connection = await this.#network.connect(this.#serverAddress, {
			timeoutMs: this.#connectTimeoutMs,
		});
		await connection.write(Uint8Array.of(firstBytes.yamux));

		const session = new YamuxSession({ connection, clock: this.#clock, side: "client" });
		this.#idleStreams = [];
		this.#session = session;
		return session;
	}
}
