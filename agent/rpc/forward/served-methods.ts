import type { Explain, GuardedEndpoints, ResultFilters } from "../../endpoints/index.ts";
import type { LogState } from "../../raft/index.ts";
import type { ServedMethod } from "../wire/rpc.ts";
import { aclServed } from "./families/acl-served.ts";
import { agentsServed } from "./families/agents.ts";
import { type AutoEncryptSettings, caServed } from "./families/ca.ts";
import { catalogServed } from "./families/catalog.ts";
import { coordinateServed } from "./families/coordinate.ts";
import { enrollmentServed } from "./families/enrollment.ts";
import type { EncodedEvent } from "./families/event.ts";
import { explainServed } from "./families/explain.ts";
import { healthServed } from "./families/health.ts";
import { internalServed } from "./families/internal.ts";
import { keyringServed } from "./families/keyring.ts";
import { kvServed } from "./families/kv.ts";
import { operatorServed } from "./families/operator.ts";
import { queryServed } from "./families/query.ts";
import { sessionServed } from "./families/session.ts";
import { statusServed } from "./families/status.ts";
import { timelineServed } from "./families/timeline.ts";
import { toolsServed } from "./families/tools.ts";
import { txnServed } from "./families/txn.ts";
import { unsupportedMethods } from "./families/unsupported-methods.ts";
import type { RecoveryReport } from "./request-recoveries.ts";

export type FireEvent = (datacenter: string, event: EncodedEvent) => Promise<void>;

export interface ServedOptions {
	/** This server's datacenter. */
	readonly datacenter: string;
	/**
	 * Applies filter expressions to lists, because Consul's client agents leave that to the server. Without it, nothing
	 * is filtered.
	 */
	readonly filters?: ResultFilters;
	/** Broadcasts another agent's user event in the given datacenter. It must check the event's token. */
	readonly fireEvent?: FireEvent | undefined;
	/** Returns the state of this server's Raft log. */
	readonly logState?: () => LogState;
	/** Returns the IDs of the servers in this server's Raft configuration. */
	readonly raftServers?: () => readonly string[];
	/** Returns this server's report for the server with this ID, or undefined if it has no Raft log. */
	readonly recoveries?: (callerId: string) => RecoveryReport | undefined;
	/** Returns the IDs of the agents that this datacenter has removed. Servers in other datacenters request this list. */
	readonly removedAgents?: () => readonly string[];
	/** Returns this server's own time, which other agents compare with theirs. */
	readonly nowMs?: () => number;
	/** Explains to a client agent why ACLs allow or deny a request. It must check the caller's token. */
	readonly explain?: Explain;
	/**
	 * Returns the `auto_encrypt` settings, or undefined if Consul's client agents are not issued a certificate at
	 * startup.
	 */
	readonly autoEncrypt?: () => AutoEncryptSettings | undefined;
}

/**
 * Returns all RPC methods that the server port serves. On a follower, `endpoints` forwards the calls that only the
 * leader may handle.
 */
export function createServedMethods(
	endpoints: GuardedEndpoints,
	options: ServedOptions,
): ReadonlyMap<string, ServedMethod> {
	const all = [
		...statusServed(endpoints, options),
		...catalogServed(endpoints, options),
		...healthServed(endpoints, options),
		...kvServed(endpoints),
		...sessionServed(endpoints),
		...coordinateServed(endpoints),
		...queryServed(endpoints, options),
		...txnServed(endpoints),
		...operatorServed(endpoints, options),
		...agentsServed(endpoints),
		...timelineServed(endpoints),
		...enrollmentServed(endpoints),
		...internalServed(endpoints, options),
		...keyringServed(endpoints, options),
		...toolsServed(endpoints),
		...unsupportedMethods,
		// These come last, so that they override the entries in `unsupportedMethods` for features that are enabled.
		...caServed(endpoints, options),
		...aclServed(endpoints, options),
		...explainServed(options.explain),
	];
	return new Map(all.map((method) => [method.name, method]));
}
