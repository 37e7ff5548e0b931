import { sameBytes } from "../../../lib/collections/bytes.ts";
import type { Address, Clock, Random } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { encode, Reader } from "../../../lib/msgpack/index.ts";
import type { BroadcastQueue } from "../swim/broadcast-queue.ts";
import { addressBytes, hostFromBytes } from "../swim/pool-node.ts";
import {
	type Query,
	type QueryResponse,
	query,
	queryFlag,
	queryResponse,
	relayHeader,
	serfType,
	type UserEvent,
	userEvent,
} from "../wire/serf-messages.ts";
import { EventRing } from "./event-ring.ts";
import { LamportClock } from "./lamport-clock.ts";
import type { Member, QueryReceived, SerfEvent } from "./member.ts";
import {
	defaultQueryTimeoutMs,
	encodeFilters,
	OpenQuery,
	passesFilters,
	type QueryOptions,
	type QueryResult,
	type QuerySender,
} from "./query.ts";
import type { SerfSettings } from "./settings.ts";

/** Maximum number of our own queries that are open at the same time. */
const openQueriesMax = 1_024;
/** The hard limit for an encoded user event, regardless of the settings. */
const eventSizeBytesCeiling = 9_216;
/** The lowest version of Serf's protocol that supports relaying query responses. */
const relayProtocolMin = 5;

export interface MessengerDependencies {
	readonly name: string;
	readonly settings: SerfSettings;
	readonly gossipIntervalMs: number;
	readonly clock: Clock;
	readonly random: Random;
	readonly eventQueue: BroadcastQueue;
	readonly queryQueue: BroadcastQueue;
	readonly sendTo: (to: Address, message: Uint8Array) => void;
	/** Returns the address at which other members reach us. */
	readonly self: () => Address;
	readonly tags: () => ReadonlyMap<string, string>;
	readonly members: () => readonly Member[];
	/** Returns whether an RE2 expression matches anywhere in the text. */
	readonly matches: (expression: string, text: string) => boolean;
	readonly emit: (event: SerfEvent) => void;
	/** Called with queries that Serf handles itself. */
	readonly onInternalQuery: (received: QueryReceived) => void;
}

/**
 * Sends and receives user events and queries. They spread by gossip, and duplicates are dropped, so that each member
 * handles each of them once.
 */
export class Messenger {
	readonly eventClock = new LamportClock();
	readonly queryClock = new LamportClock();
	readonly events: EventRing<{ readonly name: string; readonly payload: Uint8Array }>;
	readonly queries: EventRing<number>;
	readonly #deps: MessengerDependencies;
	/** Our queries that still accept responses, by Lamport time. */
	readonly #openQueries = new Map<number, OpenQuery>();

	constructor(deps: MessengerDependencies) {
		this.#deps = deps;
		const { eventBuffer } = deps.settings;
		this.events = new EventRing(eventBuffer, (a, b) => a.name === b.name && sameBytes(a.payload, b.payload));
		this.queries = new EventRing(eventBuffer, (a, b) => a === b);
	}

	/** Sends a user event to every member. Fails with `EVENT_TOO_LARGE`. */
	fire(name: string, payload: Uint8Array, coalesce: boolean): void {
		const limit = Math.min(this.#deps.settings.userEventSizeBytesMax, eventSizeBytesCeiling);
		const event: UserEvent = { LTime: this.eventClock.time, Name: name, Payload: orNil(payload), CC: coalesce };
		const message = encode(userEvent, event, serfType.userEvent);

		if (message.length > limit)
			throw new DiscoError(
				"EVENT_TOO_LARGE",
				`user event exceeds sane limit of ${limit} bytes (got ${message.length})`,
			);

		this.eventClock.increment();
		this.receiveEvent(event);
		this.#deps.eventQueue.push(message);
	}

	/** Handles an event and returns whether it is new and must be rebroadcast. */
	receiveEvent({ LTime, Name, Payload, CC }: UserEvent): boolean {
		this.eventClock.witness(LTime);
		const payload = (Payload ?? new Uint8Array()).slice();
		if (!this.events.add(LTime, { name: Name, payload }, this.eventClock.time)) return false;
		this.#deps.emit({ kind: "user", name: Name, payload, lamportTime: LTime, coalesce: CC });
		return true;
	}

	/**
	 * Sends a query to every member, or to those that the options select. Resolves with the responses when the query
	 * times out. Fails with `QUERY_TOO_LARGE` or `QUERIES_TOO_MANY`.
	 */
	async sendQuery(name: string, payload: Uint8Array, options: QueryOptions): Promise<QueryResult> {
		const { settings, random, clock } = this.#deps;
		const timeoutMs = options.timeoutMs ?? this.timeoutMs();
		const self = this.#deps.self();

		const request: Query = {
			LTime: this.queryClock.time,
			ID: Math.floor(random.next() * 2 ** 32),
			Addr: addressBytes(self.host),
			Port: self.port,
			SourceNode: this.#deps.name,
			Filters: encodeFilters(options),
			Flags: options.ack === true ? queryFlag.ack : 0,
			RelayFactor: options.relayFactor ?? 0,
			Timeout: Math.round(timeoutMs * 1e6), // In nanoseconds.
			Name: name,
			Payload: orNil(payload),
		};
		const message = encode(query, request, serfType.query);

		if (message.length > settings.querySizeBytesMax)
			throw new DiscoError("QUERY_TOO_LARGE", `query exceeds limit of ${settings.querySizeBytesMax} bytes`);
		if (this.#openQueries.size >= openQueriesMax)
			throw new DiscoError("QUERIES_TOO_MANY", `too many open queries (limit: ${openQueriesMax})`, { retryable: true });

		const openQuery = new OpenQuery(request.ID, options);
		this.#openQueries.set(request.LTime, openQuery);
		this.receiveQuery(request);
		this.#deps.queryQueue.push(message);

		await new Promise<void>((resolve) => void clock.after(timeoutMs, resolve));
		this.#openQueries.delete(request.LTime);
		return openQuery.result();
	}

	/** Returns the default timeout for a query to all members. */
	timeoutMs(): number {
		const { settings, gossipIntervalMs, members } = this.#deps;
		return defaultQueryTimeoutMs(gossipIntervalMs, settings.queryTimeoutMult, members().length);
	}

	/** Handles a query and returns whether it must be rebroadcast. */
	receiveQuery(received: Query): boolean {
		const { name, tags, matches, emit, onInternalQuery } = this.#deps;
		this.queryClock.witness(received.LTime);
		if (!this.queries.add(received.LTime, received.ID, this.queryClock.time)) return false;

		const shouldRebroadcast = (received.Flags & queryFlag.noBroadcast) === 0;
		const host = hostFromBytes(received.Addr);
		if (host === undefined || !passesFilters(received.Filters, { name, tags: tags() }, matches))
			return shouldRebroadcast;

		const sender = {
			address: { host, port: received.Port },
			name: received.SourceNode,
			relayFactor: received.RelayFactor,
		};
		const reply = { LTime: received.LTime, ID: received.ID, From: name };
		if ((received.Flags & queryFlag.ack) !== 0)
			this.#respond({ ...reply, Flags: queryFlag.ack, Payload: null }, sender);

		const event = this.#createQueryEvent(received, (payload) => {
			this.#respond({ ...reply, Flags: 0, Payload: orNil(payload) }, sender);
		});
		if (event.name.startsWith("_serf_")) onInternalQuery(event);
		else emit(event);
		return shouldRebroadcast;
	}

	receiveResponse(response: QueryResponse): void {
		const openQuery = this.#openQueries.get(response.LTime);
		if (openQuery?.id === response.ID) openQuery.receive(response);
	}

	/** Forwards a wrapped message from another member to its final destination. */
	relay(message: Uint8Array, bodyOffset: number, to: { readonly IP: Uint8Array | null; readonly Port: number }): void {
		const host = hostFromBytes(to.IP);
		if (host === undefined || to.Port <= 0 || to.Port > 65_535 || bodyOffset >= message.length) return;
		this.#deps.sendTo({ host, port: to.Port }, message.subarray(bodyOffset));
	}

	#createQueryEvent(received: Query, send: (payload: Uint8Array) => void): QueryReceived {
		const { clock, settings } = this.#deps;
		const deadlineMs = clock.monotonicMs() + received.Timeout / 1e6;
		let hasResponded = false;

		return {
			kind: "query",
			name: received.Name,
			payload: (received.Payload ?? new Uint8Array()).slice(),
			lamportTime: received.LTime,
			from: received.SourceNode,
			respond: (payload) => {
				if (hasResponded || clock.monotonicMs() > deadlineMs) return;
				const limit = settings.queryResponseSizeBytesMax;
				if (payload.length > limit)
					throw new DiscoError("QUERY_RESPONSE_TOO_LARGE", `response exceeds limit of ${limit} bytes`);

				hasResponded = true;
				send(payload);
			},
		};
	}

	/**
	 * Sends the response to the query's sender, plus copies through as many relays as it requested, in case the direct
	 * path is broken.
	 */
	#respond(response: QueryResponse, { address, name, relayFactor }: QuerySender): void {
		const message = encode(queryResponse, response, serfType.queryResponse);
		this.#deps.sendTo(address, message);
		if (relayFactor === 0) return;

		const header = { DestAddr: { IP: addressBytes(address.host), Port: address.port, Zone: "" }, DestName: name };
		const wrapped = Uint8Array.of(...encode(relayHeader, header, serfType.relay), ...message);
		for (const member of this.#pickRelays(relayFactor)) this.#deps.sendTo(member.address, wrapped);
	}

	/** Returns `count` random members that can relay a response, or none if there are not enough. */
	#pickRelays(count: number): readonly Member[] {
		const canRelay = ({ status, name, versions }: Member) => {
			const serfProtocolMax = versions[4] ?? 0;
			return status === "alive" && name !== this.#deps.name && serfProtocolMax >= relayProtocolMin;
		};
		const candidates = this.#deps.members().filter(canRelay);
		if (candidates.length < count) return [];

		// Partial Fisher-Yates shuffle: move `count` random candidates to the front.
		for (let at = 0; at < count; at++) {
			const other = at + Math.floor(this.#deps.random.next() * (candidates.length - at));
			[candidates[at], candidates[other]] = [candidates[other] as Member, candidates[at] as Member];
		}
		return candidates.slice(0, count);
	}
}

/** Reads the header of a relayed message: its destination, and the offset of the wrapped message. */
export function readRelay(message: Uint8Array): {
	readonly to: { readonly IP: Uint8Array | null; readonly Port: number };
	readonly bodyOffset: number;
} {
	const reader = new Reader(message, 1);
	const { DestAddr } = relayHeader.read(reader);
	return { to: DestAddr, bodyOffset: reader.offset };
}

/** Returns null for empty bytes, because Serf encodes them as nil. */
function orNil(payload: Uint8Array): Uint8Array | null {
	return payload.length === 0 ? null : payload;
}
