import type { Clock, Network, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { checkedByServers, type Endpoints, type GuardedEndpoints, type GuardedEvents } from "../../endpoints/index.ts";
import { createClientCaller } from "./client-caller.ts";
import { waitForLocalAclWrites } from "./families/acl-stored.ts";
import { broadcastEventViaServer, type EncodedEvent } from "./families/event.ts";
import { requestAclExplanation } from "./families/explain.ts";
import { createHold } from "./hold.ts";
import { createLeaderCaller } from "./leader.ts";
import { remoteEndpoints } from "./remote-endpoints.ts";
import { routeToLeader } from "./route.ts";
import { createServerConnections } from "./servers.ts";

/** The default of Consul's `performance.rpc_hold_timeout`. */
const holdTimeoutMsDefault = 7_000;

export interface ForwardingOptions {
	readonly network: Network;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** This agent's datacenter. */
	readonly datacenter: string;
	/**
	 * A server's own endpoints, which fail with `NO_LEADER` for calls that only the leader may handle. Undefined on a
	 * client agent.
	 */
	readonly ownEndpoints: GuardedEndpoints | undefined;
	/** Returns whether this server is the leader and its state is up to date. If so, `ownEndpoints` handle every call. */
	readonly isLeader: () => boolean;
	/**
	 * Returns the `host:port` of the leader's server port, or an empty string if it is unknown. Called only on a server.
	 */
	readonly leaderAddress: () => string;
	/** Returns the `host:port` of every other server that gossip reports as alive. A client chooses one of them. */
	readonly servers: () => readonly string[];
	/** Returns the number of agents in the datacenter, which determines how often a client chooses another server. */
	readonly memberCount?: () => number;
	/**
	 * A client agent's own endpoints for user events, which travel by gossip. On a server they are part of
	 * `ownEndpoints`.
	 */
	readonly event: GuardedEvents | undefined;
	/** How long a call is retried while the datacenter has no leader. */
	readonly holdTimeoutMs?: number;
	/** Resolves once this server has stored the policies, roles and tokens up to `index`. Set only on servers. */
	readonly untilAclStored?: (index: number) => Promise<void>;
}

export interface ForwardingEndpoints extends GuardedEndpoints {
	/** Asks a server to broadcast a user event in the given datacenter. Only client agents have this. */
	readonly broadcastEvent?: (datacenter: string, event: EncodedEvent) => Promise<void>;
	/** Closes the connections. Calls in progress fail with `CONNECTION_LOST`. */
	close(): Promise<void>;
}

/**
 * Creates the endpoints for an agent that forwards calls: a client sends them to a server, and a follower to the
 * leader. They behave like those from `createServerEndpoints`, except for the fields that are not sent between agents
 * (see `endpoints.ts`).
 */
export function createForwardingEndpoints(options: ForwardingOptions): ForwardingEndpoints {
	const { ownEndpoints, event } = options;
	const holdTimeoutMs = options.holdTimeoutMs ?? holdTimeoutMsDefault;
	const connections = createServerConnections(options);

	// A client agent has no state, so it sends its calls to a server.
	if (ownEndpoints === undefined) {
		const caller = createClientCaller({ ...options, holdTimeoutMs, connections });
		return {
			...checkedByServers<Endpoints>(remoteEndpoints(caller, options), (...args) =>
				requestAclExplanation(caller, ...args),
			),
			...(event === undefined ? {} : { event }),
			broadcastEvent: (datacenter, event) => broadcastEventViaServer(caller, datacenter, event),
			async close() {
				caller.close();
				await connections.close();
			},
		};
	}

	// A server forwards only the calls that need the leader.
	const remote = remoteEndpoints(createLeaderCaller({ ...options, connections }), options);
	const { untilAclStored } = options;
	const acl = untilAclStored === undefined ? remote.acl : waitForLocalAclWrites(remote.acl, untilAclStored);
	const leaderEndpoints = { ...remote, acl };
	const hold = createHold({ ...options, holdTimeoutMs });

	return {
		...routeToLeader({ ownEndpoints, leader: leaderEndpoints, isLeader: options.isLeader, hold, clock: options.clock }),
		...(event === undefined ? {} : { event }),
		close: () => connections.close(),
	};
}
