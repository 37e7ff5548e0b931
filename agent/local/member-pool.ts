import type { KeyringOperation, KeyringReport } from "../endpoints/index.ts";
import type { AgentMemberRecord } from "./local-agent.ts";

/** The members that replied to a gossip query. */
export interface ReachabilityReport {
	/**
	 * All known members. Members that have failed or left are not expected to reply. `ackMs` is the time until the reply
	 * arrived, or undefined if there was no reply.
	 */
	readonly members: readonly { readonly member: AgentMemberRecord; readonly ackMs: number | undefined }[];
	/** Names of members that replied but are unknown to this agent. */
	readonly unknown: readonly string[];
}

/** The operations on this datacenter's gossip pool that the HTTP API uses. `agent/runtime` implements them. */
export interface MemberPool {
	/**
	 * Joins the pool of another agent: `HOST`, `HOST:PORT` or `[IP]:PORT`. Resolves when the pools have merged. Fails
	 * with `JOIN_FAILED`.
	 */
	join(address: string): Promise<void>;
	/**
	 * Marks a failed member as left; with `prune`, also removes it from the list of members. Fails with `MEMBER_UNKNOWN`.
	 */
	forceLeave(name: string, options: { readonly prune: boolean }): Promise<void>;
	/**
	 * Sends a keyring operation to all members. `key` is required except for `list`. It can also be a reference to a key
	 * (see `keyReference`), in which case the members fetch the key itself from a server. `relayFactor` is the number of
	 * members that relay each reply. Members for which `ignores` returns true are left out of the report's counts.
	 */
	keyring(
		operation: KeyringOperation,
		options: {
			readonly key?: Uint8Array;
			readonly relayFactor: number;
			readonly ignores?: (member: string) => boolean;
		},
	): Promise<KeyringReport>;
	/**
	 * Tests whether all members receive this agent's messages. Resolves after `timeoutMs`, whose default depends on the
	 * size of the pool.
	 */
	reachability(options: { readonly timeoutMs?: number }): Promise<ReachabilityReport>;
	/** Whether this agent has gossip keys. */
	readonly isEncrypted: boolean;
	/** The WAN pool. Only set on servers that are in it. */
	readonly wan?: WanPool;
}

/** The WAN pool: the servers of all datacenters. */
export interface WanPool extends Omit<MemberPool, "wan"> {
	/** Returns the members, starting with this server. Their names end with the datacenter. */
	members(): readonly AgentMemberRecord[];
}
