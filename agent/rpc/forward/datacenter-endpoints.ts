import type { Clock, Network, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Datacenters, ReadOptions } from "../../endpoints/index.ts";
import type { Coordinate, QueryService } from "../../state/index.ts";
import type { Caller } from "./caller.ts";
import { createDatacenterCaller } from "./datacenter-caller.ts";
import { createDatacenterRouter, type WanServer } from "./datacenter-router.ts";
import { type EncodedEvent, spreadEvent } from "./families/event.ts";
import { type RemoteEndpoints, remoteEndpoints } from "./remote-endpoints.ts";
import { createServers, type Servers } from "./servers.ts";

/** If a server does not accept a connection within this time, the next one is tried. */
const connectTimeoutMs = 3_000;

/** Gives a server access to other datacenters. */
export interface DatacenterEndpoints extends Datacenters {
	/** Fails with `DATACENTER_UNKNOWN`. */
	endpointsOf(datacenter: string): RemoteEndpoints;
	/** Sends a user event to the agents of a datacenter. */
	spreadEvent(datacenter: string, event: EncodedEvent): Promise<void>;
	/**
	 * Called when the servers have changed. Closes connections to servers that are no longer alive, so that calls on them
	 * fail.
	 */
	serversChanged(): void;
	close(): Promise<void>;
}

interface Other {
	/** Each datacenter has its own connections, because `networkTo` may return a different network for each. */
	readonly connections: Servers;
	readonly caller: Caller;
	readonly endpoints: RemoteEndpoints;
}

export function createDatacenterEndpoints(parts: {
	readonly datacenter: string;
	/** Returns all known servers that have not left, including those in this datacenter. */
	readonly servers: () => readonly WanServer[];
	/** Returns this server's own coordinate. */
	readonly coordinate: () => Coordinate | undefined;
	/** Returns the network for connections to that datacenter's servers. */
	readonly networkTo: (datacenter: string) => Network;
	/** Maps a request's token to the token that is sent to other datacenters. */
	readonly tokenElsewhere?: (token: string) => string;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
}): DatacenterEndpoints {
	const { servers } = parts;
	const router = createDatacenterRouter(parts);
	const others = new Map<string, Other>();

	function other(datacenter: string): Other {
		// Throws for unknown datacenters, so that requests cannot grow this map.
		if (!others.has(datacenter)) router.route(datacenter);

		let found = others.get(datacenter);
		if (found === undefined) {
			const { clock } = parts;
			const network = parts.networkTo(datacenter);
			const connections = createServers({ network, clock, connectTimeoutMs });
			const caller = withTokens(
				createDatacenterCaller({ ...parts, datacenter, router, connections }),
				parts.tokenElsewhere,
			);
			found = { connections, caller, endpoints: remoteEndpoints(caller, { network, clock }) };
			others.set(datacenter, found);
		}

		return found;
	}

	return {
		names: () => router.names(),
		coordinates: () => router.coordinates(),
		async instances(datacenter: string, query: QueryService, { limit, token }) {
			const read: ReadOptions = { datacenter, token, consistency: "default", minIndex: 0, maxWaitMs: 0 };
			return (await other(datacenter).endpoints.query.instances(query, limit, read)).value;
		},
		endpointsOf: (datacenter) => other(datacenter).endpoints,
		spreadEvent: (datacenter, event) => spreadEvent(other(datacenter).caller, datacenter, event),
		serversChanged() {
			const known = servers();
			for (const [datacenter, { connections }] of others) {
				const there = known.filter((server) => server.datacenter === datacenter);
				connections.keepOnly(there.filter(({ isAlive }) => isAlive).map(({ address }) => address));
				if (there.length === 0) others.delete(datacenter);
			}
		},
		async close() {
			await Promise.all([...others.values()].map(({ connections }) => connections.close()));
		},
	};
}

function withTokens(caller: Caller, tokenElsewhere: ((token: string) => string) | undefined): Caller {
	if (tokenElsewhere === undefined) return caller;
	return {
		...caller,
		call(method, argument, kind) {
			const { Token: token } = argument as { readonly Token?: unknown };
			const given = typeof token === "string" ? { ...argument, Token: tokenElsewhere(token) } : argument;
			return caller.call(method, given, kind);
		},
	};
}
