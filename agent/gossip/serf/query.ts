import type { Address } from "../../../lib/env/index.ts";
import { decode, encode } from "../../../lib/msgpack/index.ts";
import { filterType, nodeFilter, type QueryResponse, queryFlag, tagFilter } from "../wire/serf-messages.ts";

/** A member's response to a query. */
export interface QueryReply {
	readonly from: string;
	readonly payload: Uint8Array;
}

export interface QueryOptions {
	/** Names of the members to query (default: all). */
	readonly nodes?: readonly string[];
	/** Tag -> regular expression. Only members whose tags match are queried. */
	readonly tags?: ReadonlyMap<string, string>;
	/** Whether members acknowledge the query. */
	readonly ack?: boolean;
	/** Number of other members that relay a copy of every response. */
	readonly relayFactor?: number;
	/** Default: grows with the size of the pool. */
	readonly timeoutMs?: number;
	readonly onAck?: (from: string) => void;
	readonly onResponse?: (reply: QueryReply) => void;
}

/** Returns the default timeout for a query. It grows with the pool, because the query spreads by gossip. */
export function defaultQueryTimeoutMs(gossipIntervalMs: number, multiplier: number, memberCount: number): number {
	return gossipIntervalMs * multiplier * Math.ceil(Math.log10(memberCount + 1));
}

/** Encodes the filters that select which members handle a query. Returns null if there are no filters. */
export function encodeFilters({ nodes, tags }: QueryOptions): readonly Uint8Array[] | null {
	const hasNodes = nodes !== undefined && nodes.length > 0;
	const nodeFilters = hasNodes ? [encode(nodeFilter, nodes, filterType.node)] : [];
	const tagFilters = [...(tags ?? [])].map(([Tag, Expr]) => encode(tagFilter, { Tag, Expr }, filterType.tag));

	const filters = [...nodeFilters, ...tagFilters];
	return filters.length === 0 ? null : filters;
}

/** Returns whether the filters select this member. A malformed or unknown filter selects no member. */
export function passesFilters(
	filters: readonly (Uint8Array | null)[] | null,
	self: { readonly name: string; readonly tags: ReadonlyMap<string, string> },
	matches: (expression: string, text: string) => boolean,
): boolean {
	return (filters ?? []).every((filter) => {
		if (filter === null) return false;

		try {
			if (filter[0] === filterType.node) return (decode(nodeFilter, filter, 1) ?? []).includes(self.name);
			if (filter[0] !== filterType.tag) return false;
			const { Tag, Expr } = decode(tagFilter, filter, 1);
			return matches(Expr, self.tags.get(Tag) ?? "");
		} catch {
			return false;
		}
	});
}

/**
 * One of our queries that still accepts responses. Each member counts once, however many copies of its response are
 * relayed.
 */
export class OpenQuery {
	readonly id: number;
	readonly #options: QueryOptions;
	readonly #acks = new Set<string>();
	readonly #responses = new Map<string, QueryReply>();

	constructor(id: number, options: QueryOptions) {
		this.id = id;
		this.#options = options;
	}

	receive({ From, Flags, Payload }: QueryResponse): void {
		if ((Flags & queryFlag.ack) !== 0) {
			if (this.#acks.has(From)) return;
			this.#acks.add(From);
			this.#options.onAck?.(From);
		} else if (!this.#responses.has(From)) {
			const reply = { from: From, payload: (Payload ?? new Uint8Array()).slice() };
			this.#responses.set(From, reply);
			this.#options.onResponse?.(reply);
		}
	}

	result(): QueryResult {
		return { acks: [...this.#acks], responses: [...this.#responses.values()] };
	}
}

export interface QueryResult {
	readonly acks: readonly string[];
	readonly responses: readonly QueryReply[];
}

/** The member that sent a query. */
export interface QuerySender {
	readonly address: Address;
	readonly name: string;
	readonly relayFactor: number;
}
