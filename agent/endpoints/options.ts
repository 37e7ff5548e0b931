import type { WatchSet } from "../state/index.ts";

/**
 * Signals that the caller is no longer waiting for a result. It is the part of AbortSignal that we use, so that
 * requests can pass a cheaper object.
 */
export interface EndSignal {
	readonly aborted: boolean;
	addEventListener(type: "abort", listener: () => void, options?: { readonly once?: boolean }): void;
	removeEventListener(type: "abort", listener: () => void): void;
}

/**
 * The author of a write. `isVerified` is true if the name comes from the client's token, and false if the client merely
 * claimed it.
 */
export interface Author {
	readonly name: string;
	readonly isVerified: boolean;
}

export interface WriteOptions {
	/** Empty for the agent's own datacenter. */
	readonly datacenter: string;
	readonly token: string;
	/**
	 * If the client supplied a name, the guard (which checks ACL tokens) replaces it with the name from the client's
	 * token.
	 */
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
	/** The longest time to block. The caller has already limited it to the allowed range; the endpoint adds jitter. */
	readonly maxWaitMs: number;
	/** Aborted when the client disconnects, so that the wait ends and its memory is freed. */
	readonly signal?: EndSignal | undefined;
	/**
	 * The `?filter=` expression. The caller applies it to the result. The server needs it only to report whether the
	 * caller's token hides entries that would have matched (`Result.filteredByAcls`).
	 */
	readonly filter?: string | undefined;
	/**
	 * If set, and the read is served from this server's state without blocking, the parts of the state that the result
	 * depends on are added to this set.
	 */
	readonly notes?: WatchSet | undefined;
}

export interface Result<Value> {
	/**
	 * A deeply frozen value. Until something changes, the same query returns the same object, so that everything derived
	 * from it (serialized bytes, DNS records) can be kept in a WeakMap and shared by all readers.
	 */
	readonly value: Value;
	/** The index to pass as `minIndex` to wait for the next change. It is at least 1. */
	readonly index: number;
	readonly knownLeader: boolean;
	readonly lastContactMs: number;
	/**
	 * Set if part of the value was left out because the caller's token may not read it. Never set for callers without a
	 * token.
	 */
	readonly filteredByAcls?: true;
}
