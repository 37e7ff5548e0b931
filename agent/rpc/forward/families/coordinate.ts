import { DiscoError } from "../../../../lib/errors.ts";
import { sortNear } from "../../../datacenter/index.ts";
import type { CoordinateEndpoints, Endpoints } from "../../../endpoints/index.ts";
import type { CoordinateRecord } from "../../../state/index.ts";
import { type CoordinateMessage, toCoordinateRecords } from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, sendWrite, servedRead, toWriteOptions } from "../caller.ts";

/** Returns the endpoints for network coordinates, which send each call to a server. */
export function coordinateClient(caller: Caller): CoordinateEndpoints {
	const nodes: CoordinateEndpoints["nodes"] = (options) =>
		sendRead(caller, methods.coordinates, { fields: {}, options, extract: coordinatesFromWire, cacheKey: "" });

	return {
		async update({ node, segment, coordinate }, options) {
			await sendWrite(caller, methods.coordinateUpdate, { Node: node, Segment: segment, Coord: coordinate }, options);
		},
		nodes,
		node: (name, options) =>
			sendRead(caller, methods.nodeCoordinates, { fields: { Node: name }, options, extract: coordinatesFromWire }),
		async datacenters() {
			const argument = { ...methods.coordinateDatacenters.argument.zero, Datacenter: caller.datacenter };
			const all = await caller.call(methods.coordinateDatacenters, argument, { isRead: true, waitMs: 0 });
			return (all ?? []).map(({ Datacenter: datacenter, AreaID: area, Coordinates }) => ({
				datacenter,
				area,
				servers: toCoordinateRecords(Coordinates),
			}));
		},
		async sortNear(near, list, getNodeName, token) {
			const { value } = await nodes({ datacenter: "", token, consistency: "stale", minIndex: 0, maxWaitMs: 0 });

			const byNode = new Map<string, CoordinateRecord[]>();
			for (const record of value) {
				const key = record.node.toLowerCase();
				byNode.set(key, [...(byNode.get(key) ?? []), record]);
			}

			return sortNear(list, getNodeName, near, (node) => byNode.get(node.toLowerCase()) ?? []);
		},
	};
}

/** Returns the RPC methods that receive the calls of `coordinateClient` on a server. */
export function coordinateServed({ coordinate }: Endpoints): ServedMethod[] {
	if (coordinate === undefined) return [];
	return [
		bindHandler(methods.coordinateUpdate, async (argument) => {
			const { Node: node, Segment: segment, Coord: newCoordinate } = argument;
			if (newCoordinate === null)
				throw new DiscoError("COORDINATE_INVALID", "invalid coordinate: the request contains no coordinate");
			await coordinate.update({ node, segment, coordinate: newCoordinate }, toWriteOptions(argument));
			return {};
		}),
		bindHandler(methods.coordinateDatacenters, async () =>
			(await coordinate.datacenters()).map(({ datacenter, area, servers }) => ({
				Datacenter: datacenter,
				AreaID: area,
				Coordinates: servers,
			})),
		),
		servedRead(methods.coordinates, (_, options) => coordinate.nodes(options), coordinatesToWire),
		servedRead(methods.nodeCoordinates, ({ Node }, options) => coordinate.node(Node, options), coordinatesToWire),
	];
}

function coordinatesFromWire({ Coordinates }: { readonly Coordinates: readonly CoordinateMessage[] | null }) {
	return toCoordinateRecords(Coordinates);
}

function coordinatesToWire(Coordinates: readonly CoordinateRecord[]) {
	return { Coordinates };
}
