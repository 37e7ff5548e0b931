import type { Explain, GuardedEndpoints, ResultFilters } from "../../endpoints/index.ts";
import type { LogState } from "../../raft/index.ts";
import type { ServedMethod } from "../wire/rpc.ts";
import { aclServed } from "./families/acl-served.ts";
import { agentsServed } from "./families/agents.ts";
import { type AutoEncryptSettings, caServed } from "./families/ca.ts";
import { catalogServed } from "./families/catalog.ts";
import { consumersServed } from "./families/consumers.ts";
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
import { refusedMethods } from "./families/refused-methods.ts";
import { sessionServed } from "./families/session.ts";
import { statusServed } from "./families/status.ts";
import { timelineServed } from "./families/timeline.ts";
import { txnServed } from "./families/txn.ts";

export type FireEvent = (datacenter: string, event: EncodedEvent) => Promise<void>;

export interface ServedOptions {
	/** This server's datacenter. */
	readonly datacenter: string;
	/** Filters lists for Consul's clients, which leave that to the server. Without it, nothing is filtered. */
	readonly filters?: ResultFilters;
	/** Spreads a user event of another agent in the named datacenter. It has to check the event's token. */
	readonly fireEvent?: FireEvent | undefined;
	/** Returns the state of this server's log. */
	readonly logState?: () => LogState;
	/** Returns the IDs of the servers in this server's Raft configuration. */
	readonly raftServers?: () => readonly string[];
	/** Returns the IDs of the agents that this datacenter has removed, for the servers of other datacenters. */
	readonly removedAgents?: () => readonly string[];
	/** Returns the time of this server's own clock, with which others compare theirs. */
	readonly nowMs?: () => number;
	/** Explains requests for client agents. It has to check the token. */
	readonly explain?: Explain;
	/** Returns undefined if Consul's client agents get no certificate at their start. */
	readonly autoEncrypt?: () => AutoEncryptSettings | undefined;
}

/**
 * Returns all methods that the server port answers by RPC. On a follower, `endpoints` forward the calls that only the leader may
 * answer.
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
		...consumersServed(endpoints),
		...refusedMethods,
		// These replace the refusals of methods that are off.
		...caServed(endpoints, options),
		...aclServed(endpoints, options),
		...explainServed(options.explain),
	];
	return new Map(all.map((method) => [method.name, method]));
}
