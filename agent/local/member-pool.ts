import type { KeyringOperation, KeyringReport } from "../endpoints/index.ts";
import type { AgentMemberRecord } from "./local-agent.ts";

/** The members that answered a question sent by gossip. */
export interface ReachabilityReport {
	/**
	 * All known members. Members that failed or left are not expected to answer. `ackMs` is the time until the answer, or undefined if none
	 * came.
	 */
	readonly members: readonly { readonly member: AgentMemberRecord; readonly ackMs: number | undefined }[];
	/** Names of members that answered although this agent does not know them. */
	readonly unknown: readonly string[];
}

/** What the HTTP API may ask of this datacenter's gossip pool. `agent/runtime` implements it. */
export interface MemberPool {
	/** Joins the pool of another agent: `HOST`, `HOST:PORT` or `[IP]:PORT`. Resolves when the pools have merged. Fails with `JOIN_FAILED`. */
	join(address: string): Promise<void>;
	/** Marks a failed member as left; with `prune`, also removes it from the list of members. Fails with `MEMBER_UNKNOWN`. */
	forceLeave(name: string, options: { readonly prune: boolean }): Promise<void>;
	/**
	 * Sends a keyring operation to all members. `key` is required except for `list`; it can also be a reference (`keyReference`), whose key
	 * the members fetch from a server. `relayFactor` is the number of members that relay each answer. Members for which `ignores` returns true
	 * do not count.
	 */
	keyring(
		operation: KeyringOperation,
		options: {
			readonly key?: Uint8Array;
			readonly relayFactor: number;
			readonly ignores?: (member: string) => boolean;
		},
	): Promise<KeyringReport>;
	/** Asks all members whether they receive our messages. Resolves after `timeoutMs`, whose default depends on the size of the pool. */
	reachability(options: { readonly timeoutMs?: number }): Promise<ReachabilityReport>;
	/** Whether this agent has gossip keys. */
	readonly isEncrypted: boolean;
	/** The WAN pool. Only set on servers that are in it. */
	readonly wan?: WanPool;
}

/** The WAN pool: the servers of all datacenters. */
export interface WanPool extends Omit<MemberPool, "wan"> {
	/** Returns the members, this server first. Their names end with the datacenter. */
	members(): readonly AgentMemberRecord[];
}
