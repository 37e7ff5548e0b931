import { type NodeCoordinate, roundTripSeconds } from "../../../protocol/api/index.ts";
import { useRead } from "../../api/live.ts";
import { fetchJson } from "../../api/request.ts";

interface RoundTrip {
	readonly node: string;
	readonly ms: number;
}

/**
 * Describes the estimated round-trip times from a node to the nearest and the farthest other node, and their median.
 * The text is empty until estimates exist, which takes a few minutes after an agent joins.
 */
export function useRoundTrips(node: string): string {
	const response = useRead((signal) => fetchJson<readonly NodeCoordinate[]>("v1/coordinate/nodes", signal), [node]);
	const roundTrips = roundTripsFrom(node, response?.value ?? []);

	const nearestAndFarthest = roundTrips.length > 2 ? roundTrips.toSpliced(1, roundTrips.length - 2) : roundTrips;
	const texts = nearestAndFarthest.map((each) => `${formatMs(each.ms)} to ${each.node}`);
	const median = roundTrips[Math.floor(roundTrips.length / 2)];
	return [...texts, ...(median && roundTrips.length > 2 ? [`median ${formatMs(median.ms)}`] : [])].join(", ");
}

function formatMs(ms: number): string {
	return `${ms.toFixed(ms < 10 ? 2 : 0)} ms`;
}

/**
 * Returns the round-trip times to the other nodes, nearest first. Coordinates can be compared only within a network
 * segment, so nodes in other segments are left out.
 */
function roundTripsFrom(name: string, coordinates: readonly NodeCoordinate[]): readonly RoundTrip[] {
	const sourceCoordinates = coordinates.filter(({ Node }) => Node === name);
	return coordinates
		.flatMap(({ Node: node, Segment: segment, Coord: coordinate }) => {
			const from = sourceCoordinates.find((each) => each.Segment === segment);
			return from === undefined || node === name ? [] : [{ node, ms: roundTripSeconds(from.Coord, coordinate) * 1000 }];
		})
		.sort((a, b) => a.ms - b.ms);
}
