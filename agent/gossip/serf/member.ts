import type { Address } from "../../../lib/env/index.ts";

/**
 * A member's status:
 * - `alive`: it is part of the pool
 * - `leaving`: it has announced that it is leaving, but is still running
 * - `left`: it has left gracefully, or was forced to leave
 * - `failed`: it stopped responding without an announcement
 */
export type MemberStatus = "alive" | "leaving" | "left" | "failed";

/** A member of the pool, with Serf's status and tags. */
export interface Member {
	readonly name: string;
	readonly address: Address;
	readonly tags: ReadonlyMap<string, string>;
	readonly status: MemberStatus;
	/** The Lamport time of the last intent (an announcement to join or leave) that changed the status. */
	readonly statusTime: number;
	/** The lowest, highest and current protocol version of memberlist, followed by the same three for Serf. */
	readonly versions: Uint8Array;
	/** Monotonic time at which it left or failed. */
	readonly goneSinceMs: number | undefined;
}

/**
 * Events that `Serf` reports to its owner. `update` means that a member's tags have changed, and `reap` that a member
 * that left or failed has been removed from the list.
 */
export type SerfEvent =
	| { readonly kind: "join" | "leave" | "failed" | "update" | "reap"; readonly member: Member }
	| UserEventReceived
	| QueryReceived;

export interface UserEventReceived {
	readonly kind: "user";
	readonly name: string;
	readonly payload: Uint8Array;
	readonly lamportTime: number;
	/** Whether the sender allows receivers to skip this event if a newer one has the same name. */
	readonly coalesce: boolean;
}

export interface QueryReceived {
	readonly kind: "query";
	readonly name: string;
	readonly payload: Uint8Array;
	readonly lamportTime: number;
	readonly from: string;
	/**
	 * Sends the response. Only the first call before the query's deadline has an effect. Fails with
	 * `QUERY_RESPONSE_TOO_LARGE`.
	 */
	respond(payload: Uint8Array): void;
}
