import { InOrder } from "../../lib/async/in-order.ts";
import type { Address, Clock, Connection, Network } from "../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import { Reader } from "../../lib/msgpack/index.ts";
import { Incoming } from "../util/stream/index.ts";
import type { Call, Peer, Response } from "./core/index.ts";
import type { RaftTransport, StateStream } from "./raft-transport.ts";
import { decodeResponse, encodeRequest } from "./wire/index.ts";

/** First byte of a Raft connection to the server port, as in Consul. */
const raftByte = 1;
const connectTimeoutMs = 10_000;
/** Limits the calls that are waiting for a reply on one connection. Above the limit, calls fail immediately. */
const pendingMax = 512;
const responseBytesMax = 64 * 1024;
/** The timeout for sending a snapshot grows with its size: it gets one normal call timeout per 256 KiB. */
const snapshotBytesPerTimeout = 256 * 1024;

interface PendingCall {
	readonly call: Call;
	readonly resolve: (response: Response) => void;
	readonly reject: (error: Error) => void;
}

/**
 * Sends calls over streams, using the hashicorp/raft protocol. On each connection, replies arrive in the order of the
 * requests. Heartbeats, entries and votes each have their own connection (a lane), so that they do not block each
 * other. Each snapshot gets a dedicated connection, which is closed afterwards.
 */
export class StreamTransport implements RaftTransport {
	readonly #network: Network;
	readonly #clock: Clock;
	readonly #addressOf: (server: Peer) => string;
	readonly #lanes = new Map<string, Lane>();
	#closed = false;

	/** `addressOf` returns a server's current address (default: the one in Raft's configuration). */
	constructor(options: {
		readonly network: Network;
		readonly clock: Clock;
		readonly addressOf?: (server: Peer) => string;
	}) {
		this.#network = options.network;
		this.#clock = options.clock;
		this.#addressOf = options.addressOf ?? (({ address }) => address);

		// When the network asks for new connections, for example because encryption was enabled, later calls use new lanes.
		// The existing lanes finish their pending calls first.
		this.#network.onChanged?.(() => {
			const old = [...this.#lanes.values()];
			this.#lanes.clear();
			return Promise.all(old.map((lane) => lane.retire()));
		});
	}

	async call({ to, ...rest }: Call, state?: StateStream): Promise<Response> {
		if (this.#closed) throw connectionLost("the transport is closed");
		const call = { ...rest, to: { id: to.id, address: this.#addressOf(to) } };

		if (state !== undefined) {
			const lane = new Lane(this.#network, this.#clock, parseAddress(call.to.address));
			const timeoutMs = call.timeoutMs * Math.max(1, state.sizeBytes / snapshotBytesPerTimeout);
			return lane
				.call({ ...call, timeoutMs }, state)
				.finally(() => lane.close(connectionLost("the snapshot was sent")));
		}

		const key = `${call.to.address} ${chooseLane(call)}`;
		let lane = this.#lanes.get(key);
		if (lane === undefined || lane.isClosed) {
			lane = new Lane(this.#network, this.#clock, parseAddress(call.to.address));
			this.#lanes.set(key, lane);
		}
		return lane.call(call);
	}

	close(): void {
		this.#closed = true;
		for (const lane of this.#lanes.values()) lane.close(connectionLost("the server is shutting down"));
		this.#lanes.clear();
	}
}

function chooseLane({ request }: Call): string {
	if (request.kind !== "append") return "votes";
	return request.entries.length === 0 && request.commitIndex === 0 ? "heartbeats" : "entries";
}

/** One connection to a server. It is closed after an error or a timeout, and the next call opens a new one. */
class Lane {
	readonly #clock: Clock;
	readonly #connection: Promise<Connection>;
	readonly #pending: PendingCall[] = [];
	/** Ensures that requests are written one after the other. */
	readonly #writes = new InOrder();
	isClosed = false;
	#onRetired: (() => void) | undefined;

	constructor(network: Network, clock: Clock, to: Address) {
		this.#clock = clock;
		this.#connection = network.connect(to, { timeoutMs: connectTimeoutMs });
		void this.#readReplies();
	}

	call(call: Call, state?: StateStream): Promise<Response> {
		return new Promise((resolve, reject) => {
			if (this.isClosed || this.#pending.length >= pendingMax) {
				reject(connectionLost("too many calls are pending"));
				return;
			}

			const timer = this.#clock.after(call.timeoutMs, () =>
				// Replies have no IDs. If one is missing, later ones cannot be matched to their calls, so close the connection.
				this.close(new DiscoError("CALL_TIMEOUT", `${call.to.address} did not reply in time`, { retryable: true })),
			);

			this.#pending.push({
				call,
				resolve: (response) => {
					timer.cancel();
					resolve(response);
				},
				reject: (error) => {
					timer.cancel();
					reject(error);
				},
			});
			void this.#writes.run(() => this.#write(call, state));
		});
	}

	/** Closes the connection once no calls are pending, and then resolves. The caller must not make any more calls. */
	retire(): Promise<void> {
		return new Promise((resolve) => {
			this.#onRetired = resolve;
			this.#retireIfIdle();
		});
	}

	#retireIfIdle(): void {
		if (this.#onRetired === undefined || (this.#pending.length > 0 && !this.isClosed)) return;
		this.close(connectionLost("the connection was replaced"));
		this.#onRetired();
	}

	close(error: Error): void {
		if (this.isClosed) return;
		this.isClosed = true;
		for (const { reject } of this.#pending.splice(0)) reject(error);
		this.#onRetired?.();
		this.#connection.then(
			(connection) => connection.close(),
			() => undefined,
		);
	}

	async #write(call: Call, state: StateStream | undefined): Promise<void> {
		try {
			const connection = await this.#connection;
			if (this.isClosed) return;
			await connection.write(encodeRequest(call.request, state?.sizeBytes ?? 0));
			for (const piece of state?.pieces ?? []) await connection.write(piece);
		} catch (error) {
			this.close(toTransportError(error));
		}
	}

	async #readReplies(): Promise<void> {
		try {
			const connection = await this.#connection;
			await connection.write(Uint8Array.of(raftByte));

			const incoming = new Incoming(connection.incoming);
			while (!this.isClosed) {
				const reply = await incoming.value((buffer, offset) => this.#parse(buffer, offset), responseBytesMax);
				if (reply === undefined) {
					this.#grantUnsupportedPreVote();
					throw connectionLost("the peer closed the connection");
				}

				const pending = this.#pending.shift();
				if (reply instanceof DiscoError) pending?.reject(reply);
				else pending?.resolve(reply);
				this.#retireIfIdle();
			}
		} catch (error) {
			this.close(toTransportError(error));
		}
	}

	/** Parses the next reply. An error reported by the peer fails only this call, and the connection stays open. */
	#parse(buffer: Uint8Array, offset: number): { readonly value: Response | DiscoError; readonly endOffset: number } {
		const next = this.#pending[0];
		if (next === undefined) throw new DiscoError("RAFT_ANSWER_UNASKED", "received a reply without a pending request");
		const reader = new Reader(buffer, offset);
		const value = decodeResponse(next.call.request.kind, reader);
		return { value, endOffset: reader.offset };
	}

	/**
	 * Treats a pending pre-vote as granted when the peer closes the connection. Peers without pre-vote support react to
	 * the request that way, and they must not prevent the real election.
	 */
	#grantUnsupportedPreVote(): void {
		const next = this.#pending[0];
		if (next?.call.request.kind !== "pre-vote") return;
		this.#pending.shift();
		next.resolve({ term: next.call.request.term, success: true, lastIndex: 0, noRetryBackoff: false });
	}
}

function parseAddress(address: string): Address {
	const colon = address.lastIndexOf(":");
	const host = address.slice(0, colon).replace(/^\[(.*)\]$/, "$1");
	return { host, port: Number(address.slice(colon + 1)) };
}

function connectionLost(reason: string): DiscoError {
	return new DiscoError("CONNECTION_LOST", reason, { retryable: true });
}

/** Turns a system error into a lost connection. An error without a code is a programming error, and stays as it is. */
function toTransportError(error: unknown): Error {
	const isProgrammingError = error instanceof Error && errorCode(error) === undefined;
	return error instanceof DiscoError || isProgrammingError ? error : connectionLost(String(error));
}
