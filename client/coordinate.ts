import type { Coordinate, NodeCoordinate } from "../protocol/api/index.ts";
import { type ReadOptions, type ReadResult, read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { write } from "./http/write.ts";

/** The body of `PUT /v1/coordinate/update`. */
export interface NodeCoordinateUpdate {
	readonly Datacenter?: string;
	readonly Node: string;
	readonly Segment?: string;
	readonly Coord: Coordinate;
}

/** The servers of a datacenter with their network coordinates. */
export interface DatacenterCoordinates {
	readonly Datacenter: string;
	readonly AreaID: string;
	readonly Coordinates: readonly NodeCoordinate[] | null;
}

/** `/v1/coordinate`: network coordinates, which are used to estimate round-trip times between nodes. */
export interface CoordinateClient {
	nodes(options?: ReadOptions): Promise<ReadResult<readonly NodeCoordinate[]>>;
	node(name: string, options?: ReadOptions): Promise<ReadResult<readonly NodeCoordinate[]>>;
	/** Sets the coordinate of a node that has no agent. */
	update(coordinate: NodeCoordinateUpdate, options?: CallOptions): Promise<void>;
	datacenters(options?: CallOptions): Promise<readonly DatacenterCoordinates[]>;
}

export function createCoordinateClient(requester: Requester): CoordinateClient {
	return {
		nodes: (options) => read(requester, v1("coordinate", "nodes"), options),
		node: (name, options) => read(requester, v1("coordinate", "node", name), options),
		update: (json, options) => write(requester, v1("coordinate", "update"), options, { json }),
		datacenters: async (options) =>
			(await read<readonly DatacenterCoordinates[]>(requester, v1("coordinate", "datacenters"), options)).value,
	};
}
