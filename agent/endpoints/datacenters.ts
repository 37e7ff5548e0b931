import type { InstanceRecord, QueryService } from "../state/index.ts";
import type { DatacenterCoordinates } from "./endpoints.ts";

/** The datacenters as a server knows them from the WAN pool. */
export interface Datacenters {
	/** Returns this datacenter first, then the others by distance and name. */
	names(): readonly string[];
	/** Returns the coordinates of each datacenter's servers, in the order of `names`. */
	coordinates(): readonly DatacenterCoordinates[];
	/**
	 * Returns the instances in another datacenter that match a prepared query and that the token may read. Fails if the
	 * datacenter does not respond.
	 */
	instances(
		datacenter: string,
		query: QueryService,
		options: { readonly limit: number; readonly token: string },
	): Promise<readonly InstanceRecord[]>;
}

/** The coordinate of a node before any measurement. Serf starts with the same values. */
const initialCoordinate = Object.freeze({
	vec: Object.freeze(Array<number>(8).fill(0)),
	error: 1.5,
	adjustment: 0,
	height: 1e-5,
});

/** Returns the `Datacenters` for a server that is not in a WAN pool, and so knows only its own datacenter. */
export function createSingleDatacenter(datacenter: string, node: string): Datacenters {
	return {
		names: () => [datacenter],
		coordinates: () => [{ datacenter, area: "wan", servers: [{ node, segment: "", coordinate: initialCoordinate }] }],
		instances: async () => [],
	};
}
