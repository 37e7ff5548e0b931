import { type Address, type Clock, type Connection, type Network, pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { createDeadlines, type Deadlines } from "../../util/deadlines.ts";
import { firstBytes } from "./first-byte.ts";
import type { CalledMethod } from "./rpc.ts";
import { type CallOptions, RpcStream } from "./rpc-stream.ts";
import { YamuxSession } from "./yamux.ts";

const connectTimeoutMsDefault = 10_000;
/** Limits the idle streams that are kept for later calls. */
const idleStreamsMax = 32;
/**
 * A replaced connection is closed after this time. Calls that still wait for an answer then fail with `CONNECTION_REPLACED`, and their callers repeat
 * them: only reads wait so long.
 */
const replacedMs = 10_000;
const pollMs = 50;

/** Calls one server, over a yamux session that is opened when it is needed. Each call in progress uses a stream of its own. */
export class RpcClient {
	readonly #network: Network;
	readonly #clock: Clock;
	readonly #connectTimeoutMs: number;
	readonly #deadlines: Deadlines;
	readonly #to: Address;
	#open: YamuxSession | undefined;
	#opening: Promise<YamuxSession> | undefined;
	#idle: RpcStream[] = [];
	/** The streams on which blocking queries wait. */
	readonly #waiting = new Set<RpcStream>();
	#closed = false;

	constructor(options: {
		readonly network: Network;
		readonly clock: Clock;
		readonly to: Address;
		/** Several clients can share their deadlines. */
		readonly deadlines?: Deadlines;
		readonly connectTimeoutMs?: number;
	}) {
		this.#connectTimeoutMs = options.connectTimeoutMs ?? connectTimeoutMsDefault;
		this.#network = options.network;
		this.#clock = options.clock;
		this.#deadlines = options.deadlines ?? createDeadlines(options.clock);
		this.#to = options.to;
	}

	/** Fails as `RpcStream.call` and `Network.connect` do. */
	async call<Argument, Reply>(
		method: CalledMethod<Argument, Reply>,
		argument: Argument,
		options: CallOptions,
	): Promise<Reply> {
		const session = this.#open?.isOpen === true ? this.#open : await this.#openSession();
		const stream = this.#streamOf(session);
		if (options.isWait === true) this.#waiting.add(stream);
		try {
			return await stream.call(method, argument, options);
		} finally {
			this.#waiting.delete(stream);
			const isPresent = session === this.#open && !this.#closed;
			if (stream.isUsable && isPresent && this.#idle.length < idleStreamsMax) this.#idle.push(stream);
			else void stream.close();
		}
	}

	/** Makes the blocking queries in progress fail with `NO_LEADER`, because this server no longer leads. */
	endWaits(): void {
		if (this.#waiting.size === 0) return;
		const error = new DiscoError("NO_LEADER", "another server has become the leader; try again", { retryable: true });
		for (const stream of this.#waiting) stream.fail(error);
	}

	/** Makes the next calls use a new connection, and resolves when the old one is closed. Calls in progress have some time to end on it. */
	async replace(): Promise<void> {
		// A connection that is being opened may have the old settings, too.
		await this.#opening?.catch(() => undefined);
		const old = this.#open;
		if (old === undefined) return;
		this.#open = undefined;
		for (const stream of this.#idle.splice(0)) void stream.close();
		const untilMs = this.#clock.monotonicMs() + replacedMs;
		while (old.streamCount > 0 && old.isOpen && this.#clock.monotonicMs() < untilMs) await pause(pollMs, this.#clock);
		const why = "the connection was replaced, because this agent has another certificate";
		await old.close(new DiscoError("CONNECTION_REPLACED", why, { retryable: true }));
	}

	async close(): Promise<void> {
		this.#closed = true;
		this.#idle = [];
		// The call that needed the connection reports why it could not be opened.
		await this.#opening?.catch(() => undefined);
		await this.#open?.close();
	}

	#streamOf(session: YamuxSession): RpcStream {
		for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop()) if (idle.isUsable) return idle;
		return new RpcStream(session.open(), this.#deadlines);
	}

	/** Opens a session. Calls that arrive meanwhile wait for the same one. */
	#openSession(): Promise<YamuxSession> {
		this.#opening ??= this.#connect().finally(() => {
			this.#opening = undefined;
		});
		return this.#opening;
	}

	async #connect(): Promise<YamuxSession> {
		const connection: Connection = await this.#network.connect(this.#to, { timeoutMs: this.#connectTimeoutMs });
		await connection.write(Uint8Array.of(firstBytes.yamux));
		const session = new YamuxSession({ connection, clock: this.#clock, side: "client" });
		this.#idle = [];
		this.#open = session;
		return session;
	}
}
