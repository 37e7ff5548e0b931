import type { WatchSet } from "../state/index.ts";

/** The part of AbortSignal that we use, so that requests can pass a cheaper object. */
export interface EndSignal {
	readonly aborted: boolean;
	addEventListener(type: "abort", listener: () => void, options?: { readonly once?: boolean }): void;
	removeEventListener(type: "abort", listener: () => void): void;
}

/** The author of a write. A name that the client sent is not verified; one from the client's token is. */
export interface Author {
	readonly name: string;
	readonly isVerified: boolean;
}

export interface WriteOptions {
	/** Empty for the agent's own datacenter. */
	readonly datacenter: string;
	readonly token: string;
	/** The guard replaces a name that the client sent with the one of its token. */
	readonly author?: Author;
	/** The author's reason. */
	readonly note?: string;
}

export interface ReadOptions extends WriteOptions {
	/**
	 * `default`: the server that considers itself the leader answers. `consistent`: a majority first confirms that it leads. `stale`:
	 * any server answers from its own state.
	 */
	readonly consistency: "default" | "consistent" | "stale";
	/** With `stale`: if the answer is older than this, the leader is asked instead. */
	readonly maxStaleMs?: number | undefined;
	/** Waits until the result's index is above this; 0 answers immediately. */
	readonly minIndex: number;
	/** The longest time to wait. It is already within the allowed range; the endpoint adds jitter. */
	readonly maxWaitMs: number;
	/** Aborted when the client has gone, so that the wait ends and uses no more memory. */
	readonly signal?: EndSignal | undefined;
	/**
	 * The expression of `?filter=`. The caller applies it to the answer; the server needs it only to say whether the caller's token hides
	 * entries that would have passed (`Answer.filteredByAcls`).
	 */
	readonly filter?: string | undefined;
	/** Collects what the answer depends on, if it is read from this server's state without a wait. */
	readonly notes?: WatchSet | undefined;
}

export interface Result<Value> {
	/**
	 * A deeply frozen value. While nothing changes, the same question returns the same object, so that everything made from it
	 * (serialized bytes, DNS records) can be kept in a WeakMap and shared by all readers.
	 */
	readonly value: Value;
	/** The index is at least 1. */
	readonly index: number;
	readonly knownLeader: boolean;
	readonly lastContactMs: number;
	/** Set if the caller's token may not read a part of the value, which was left out. Callers without a token do not learn this. */
	readonly filteredByAcls?: true;
}
