import type { Clock, Network, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Datacenters, ReadOptions } from "../../endpoints/index.ts";
import type { Coordinate, QueryService } from "../../state/index.ts";
import type { Caller } from "./caller.ts";
import { createDatacenterCaller } from "./datacenter-caller.ts";
import { createDatacenterRouter, type WanServer } from "./datacenter-router.ts";
import { broadcastEventViaServer, type EncodedEvent } from "./families/event.ts";
import { type RemoteEndpoints, remoteEndpoints } from "./remote-endpoints.ts";
import { createServerConnections, type ServerConnections } from "./servers.ts";

/** If a server does not accept a connection within this time, the next one is tried. */
const connectTimeoutMs = 3_000;

/** Gives a server access to other datacenters. */
export interface DatacenterEndpoints extends Datacenters {
	/** Returns the endpoints that send calls to a datacenter. Fails with `DATACENTER_UNKNOWN`. */
	getEndpoints(datacenter: string): RemoteEndpoints;
	/** Sends a user event to the agents of a datacenter. */
	broadcastEvent(datacenter: string, event: EncodedEvent): Promise<void>;
	/**
	 * Called when the servers have changed. Closes the connections to servers that are no longer alive, so that pending
	 * calls to them fail instead of waiting for a timeout.
	 */
	serversChanged(): void;
	close(): Promise<void>;
}

interface RemoteDatacenter {
	/** Each datacenter has its own connections, because `networkTo` may return a different network for each. */
	readonly connections: ServerConnections;
	readonly caller: Caller;
	readonly endpoints: RemoteEndpoints;
}

/** Creates a server's access to other datacenters. The connections to each datacenter are set up on first use. */
export function createDatacenterEndpoints(deps: {
	readonly datacenter: string;
	/** Returns all known servers that have not left, including those in this datacenter. */
	readonly servers: () => readonly WanServer[];
	/** Returns this server's own coordinate. */
	readonly coordinate: () => Coordinate | undefined;
	/** Returns the network for connections to that datacenter's servers. */
	readonly networkTo: (datacenter: string) => Network;
	/** Maps a request's token to the token that is sent to other datacenters. */
	readonly mapOutgoingToken?: (token: string) => string;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
}): DatacenterEndpoints {
	const { servers } = deps;
	const router = createDatacenterRouter(deps);
	const remotes = new Map<string, RemoteDatacenter>();

	function getOrCreateRemote(datacenter: string): RemoteDatacenter {
		// `route` is called only because it throws for an unknown datacenter. That keeps requests with made-up names from
		// growing `remotes`.
		if (!remotes.has(datacenter)) router.route(datacenter);

		let remote = remotes.get(datacenter);
		if (remote === undefined) {
			const { clock } = deps;
			const network = deps.networkTo(datacenter);
			const connections = createServerConnections({ network, clock, connectTimeoutMs });
			const caller = withMappedTokens(
				createDatacenterCaller({ ...deps, datacenter, router, connections }),
				deps.mapOutgoingToken,
			);
			remote = { connections, caller, endpoints: remoteEndpoints(caller, { network, clock }) };
			remotes.set(datacenter, remote);
		}

		return remote;
	}

	return {
		names: () => router.names(),
		coordinates: () => router.coordinates(),
		async instances(datacenter: string, query: QueryService, { limit, token }) {
			const readOptions: ReadOptions = { datacenter, token, consistency: "default", minIndex: 0, maxWaitMs: 0 };
			return (await getOrCreateRemote(datacenter).endpoints.query.instances(query, limit, readOptions)).value;
		},
		getEndpoints: (datacenter) => getOrCreateRemote(datacenter).endpoints,
		broadcastEvent: (datacenter, event) =>
			broadcastEventViaServer(getOrCreateRemote(datacenter).caller, datacenter, event),
		serversChanged() {
			const known = servers();
			for (const [datacenter, { connections }] of remotes) {
				const remoteServers = known.filter((server) => server.datacenter === datacenter);
				connections.closeAllExcept(remoteServers.filter(({ isAlive }) => isAlive).map(({ address }) => address));
				if (remoteServers.length === 0) remotes.delete(datacenter);
			}
		},
		async close() {
			await Promise.all([...remotes.values()].map(({ connections }) => connections.close()));
		},
	};
}

/** Wraps a caller so that it replaces the token in each request with the result of `mapOutgoingToken`. */
function withMappedTokens(caller: Caller, mapOutgoingToken: ((token: string) => string) | undefined): Caller {
	if (mapOutgoingToken === undefined) return caller;
	return {
		...caller,
		call(method, argument, kind) {
			const { Token: token } = argument as { readonly Token?: unknown };
			const mapped = typeof token === "string" ? { ...argument, Token: mapOutgoingToken(token) } : argument;
			return caller.call(method, mapped, kind);
		},
	};
}
