import type { WatchSet } from "../state/index.ts";

/** The part of AbortSignal that we use, so that requests can pass a cheaper object. */
export interface EndSignal {
	readonly aborted: boolean;
	addEventListener(type: "abort", listener: () => void, options?: { readonly once?: boolean }): void;
	removeEventListener(type: "abort", listener: () => void): void;
}

/**
 * The author of a write. The name is verified if it comes from the client's token, but not if the client supplied it.
 */
export interface Author {
	readonly name: string;
	readonly isVerified: boolean;
}

export interface WriteOptions {
	/** Empty for the agent's own datacenter. */
	readonly datacenter: string;
	readonly token: string;
	/** The guard replaces a name that the client supplied with the name from its token. */
	readonly author?: Author;
	/** The author's reason for the write. */
	readonly note?: string;
}

export interface ReadOptions extends WriteOptions {
	/**
	 * Selects which server handles the read:
	 * - `default`: the server that considers itself the leader
	 * - `consistent`: the leader, after a quorum has confirmed its leadership
	 * - `stale`: any server, from its own state
	 */
	readonly consistency: "default" | "consistent" | "stale";
	/** With `stale`, the read goes to the leader instead if the server's state is older than this. */
	readonly maxStaleMs?: number | undefined;
	/** The read blocks until the result's index exceeds this; with 0, it returns immediately. */
	readonly minIndex: number;
	/** The longest time to wait. It is already within the allowed range; the endpoint adds jitter. */
	readonly maxWaitMs: number;
	/** Aborted when the client disconnects, so that the wait ends and its memory is freed. */
	readonly signal?: EndSignal | undefined;
	/**
	 * The `?filter=` expression. The caller applies it to the result. The server needs it only to report whether the
	 * caller's token hides entries that would have matched (`Result.filteredByAcls`).
	 */
	readonly filter?: string | undefined;
	/** Collects what the result depends on, if it is read from this server's state without blocking. */
	readonly notes?: WatchSet | undefined;
}

export interface Result<Value> {
	/**
	 * A deeply frozen value. Until something changes, the same query returns the same object, so that everything derived
	 * from it (serialized bytes, DNS records) can be kept in a WeakMap and shared by all readers.
	 */
	readonly value: Value;
	/** The index is at least 1. */
	readonly index: number;
	readonly knownLeader: boolean;
	readonly lastContactMs: number;
	/**
	 * Set if part of the value was left out because the caller's token may not read it. Never set for callers without a
	 * token.
	 */
	readonly filteredByAcls?: true;
}
