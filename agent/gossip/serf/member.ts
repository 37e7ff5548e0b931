import type { Address } from "../../../lib/env/index.ts";

export type MemberStatus = "alive" | "leaving" | "left" | "failed";

/** A member of the pool, with Serf's status and tags. */
export interface Member {
	readonly name: string;
	readonly address: Address;
	readonly tags: ReadonlyMap<string, string>;
	readonly status: MemberStatus;
	/** Lamport time of the last intent that changed the status. */
	readonly statusTime: number;
	/** The lowest, highest and current protocol version of memberlist, followed by the same three for Serf. */
	readonly versions: Uint8Array;
	/** Monotonic time at which it left or failed. */
	readonly goneSinceMs: number | undefined;
}

/** Events that `Serf` reports to its owner. */
export type SerfEvent =
	| { readonly kind: "join" | "leave" | "failed" | "update" | "reap"; readonly member: Member }
	| UserEventReceived
	| QueryReceived;

export interface UserEventReceived {
	readonly kind: "user";
	readonly name: string;
	readonly payload: Uint8Array;
	readonly lamportTime: number;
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
