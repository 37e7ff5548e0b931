import type { Clock, Network, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { checkedByServers, type Endpoints, type GuardedEndpoints, type GuardedEvents } from "../../endpoints/index.ts";
import { createChoosingCaller } from "./choice.ts";
import { answerWhenStored } from "./families/acl-stored.ts";
import { type EncodedEvent, spreadEvent } from "./families/event.ts";
import { askToExplain } from "./families/explain.ts";
import { createHold } from "./hold.ts";
import { createLeaderCaller } from "./leader.ts";
import { remoteEndpoints } from "./remote-endpoints.ts";
import { routeToLeader } from "./route.ts";
import { createServers } from "./servers.ts";

/** The default of Consul's `performance.rpc_hold_timeout`. */
const holdTimeoutMsDefault = 7_000;

export interface ForwardingOptions {
	readonly network: Network;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** This agent's datacenter. */
	readonly datacenter: string;
	/** A server's own endpoints, which fail with `NO_LEADER` if only the leader may answer. Undefined on a client agent. */
	readonly own: GuardedEndpoints | undefined;
	/** Returns whether this server leads and its state is complete. Then `own` answers everything. */
	readonly leads: () => boolean;
	/** Returns `host:port` of the leader's server port, or an empty string if it is unknown. Called only on a server. */
	readonly leaderAddress: () => string;
	/** Returns `host:port` of every server that gossip reports as alive, without this one. A client chooses one of them. */
	readonly servers: () => readonly string[];
	/** Returns the number of agents in the datacenter, which determines how often a client chooses another server. */
	readonly memberCount?: () => number;
	/** A client agent's own endpoints for user events, because gossip carries these. Those of a server are in `own`. */
	readonly event: GuardedEvents | undefined;
	/** Time during which a call is repeated while the datacenter has no leader. */
	readonly holdTimeoutMs?: number;
	/** Resolves when this server has the policies, roles and tokens up to an index. Given only on servers. */
	readonly untilAclStored?: (index: number) => Promise<void>;
}

export interface ForwardingEndpoints extends GuardedEndpoints {
	/** Asks a server to spread a user event in the named datacenter. Only client agents have this. */
	readonly spreadEvent?: (datacenter: string, event: EncodedEvent) => Promise<void>;
	/** Closes the connections. Calls in progress fail with `CONNECTION_LOST`. */
	close(): Promise<void>;
}

/**
 * Returns the endpoints of an agent that does not answer everything itself: a client's calls go to a server, and a follower's to the
 * leader. They answer as `createServerEndpoints` does, except for the fields that are not sent between agents (see `endpoints.ts`).
 */
export function createForwardingEndpoints(options: ForwardingOptions): ForwardingEndpoints {
	const { own, event } = options;
	const holdTimeoutMs = options.holdTimeoutMs ?? holdTimeoutMsDefault;
	const connections = createServers(options);
	if (own === undefined) {
		const caller = createChoosingCaller({ ...options, holdTimeoutMs, connections });
		return {
			...checkedByServers<Endpoints>(remoteEndpoints(caller, options), (...asked) => askToExplain(caller, ...asked)),
			...(event === undefined ? {} : { event }),
			spreadEvent: (datacenter, event) => spreadEvent(caller, datacenter, event),
			async close() {
				caller.close();
				await connections.close();
			},
		};
	}
	const remote = remoteEndpoints(createLeaderCaller({ ...options, connections }), options);
	const { untilAclStored } = options;
	const acl = untilAclStored === undefined ? remote.acl : answerWhenStored(remote.acl, untilAclStored);
	const leader = { ...remote, acl };
	const hold = createHold({ ...options, holdTimeoutMs });
	return {
		...routeToLeader({ own, leader, leads: options.leads, hold, clock: options.clock }),
		...(event === undefined ? {} : { event }),
		close: () => connections.close(),
	};
}
