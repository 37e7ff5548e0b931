import type { Clock, Network, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { Coordinate } from "../endpoints/index.ts";
import type { Coordinate as GossipCoordinate } from "../gossip/index.ts";
import { type LanPool, serversInAllDatacenters } from "../gossip/pool/index.ts";
import { createDatacenterEndpoints, type DatacenterEndpoints, type WanServer } from "../rpc/index.ts";

/**
 * Opens the connections to other datacenters, whose servers are found in the WAN pool. Without that pool, this server
 * knows only its own datacenter.
 */
export function openDatacenters(deps: {
	readonly config: RuntimeConfig;
	/** Returns the gossip pool, or undefined while it is not open. */
	readonly pool: () => LanPool | undefined;
	readonly clock: Clock;
	readonly random: Random;
	/** Returns the network for connections to servers of a datacenter. */
	readonly networkTo: (datacenter: string) => Network;
	/** Maps a request's token to the token that is sent to other datacenters. */
	readonly mapOutgoingToken: (token: string) => string;
	readonly logger: Logger;
}): DatacenterEndpoints {
	const { config, pool } = deps;
	const { nodeName, datacenter } = config;

	/**
	 * Returns the known servers of all datacenters. Servers that have left are omitted, but failed ones are included,
	 * because they may come back.
	 */
	function servers(): WanServer[] {
		const wan = pool()?.wan;
		if (wan === undefined) return [describeThisServer()];

		return serversInAllDatacenters(wan.members())
			.filter(({ status }) => status !== "left")
			.map((server) => ({
				// Members of the WAN pool are named `node.datacenter`.
				node: server.name.endsWith(`.${server.datacenter}`)
					? server.name.slice(0, -server.datacenter.length - 1)
					: server.name,
				datacenter: server.datacenter,
				address: server.address,
				isAlive: server.status === "alive",
				coordinate: fromGossipCoordinate(wan.coordinateOf(server.name)),
			}));
	}

	function describeThisServer(): WanServer {
		return {
			node: nodeName,
			datacenter,
			address: hostPort(config.advertiseAddress, config.ports.server),
			isAlive: true,
			coordinate: initialCoordinate,
		};
	}

	return createDatacenterEndpoints({
		...deps,
		logger: deps.logger.named("agent.server.rpc"),
		datacenter,
		servers,
		coordinate: () => fromGossipCoordinate(pool()?.wan?.coordinateOf(`${nodeName}.${datacenter}`)),
	});
}

/**
 * The network coordinate of a node before any round-trip time has been measured. The values are the defaults of Serf,
 * Consul's gossip library.
 */
const initialCoordinate: Coordinate = Object.freeze({
	vec: Object.freeze(Array<number>(8).fill(0)),
	error: 1.5,
	adjustment: 0,
	height: 1e-5,
});

function fromGossipCoordinate(coordinate: GossipCoordinate | undefined): Coordinate | undefined {
	if (coordinate === undefined) return undefined;
	const { Vec, Error: error, Adjustment: adjustment, Height: height } = coordinate;
	return { vec: [...Vec], error, adjustment, height };
}
