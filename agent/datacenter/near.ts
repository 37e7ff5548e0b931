import type { Coordinate, CoordinateRecord } from "../state/index.ts";

/** Returns the coordinates of a node, one per segment. */
type CoordinateLookup = (node: string) => readonly CoordinateRecord[];

/**
 * Returns the round-trip time in seconds that two coordinates predict (Vivaldi with height and adjustment, as Serf
 * computes it).
 */
export function distanceSeconds(a: Coordinate, b: Coordinate): number {
	let sum = 0;
	a.vec.forEach((value, at) => {
		sum += (value - (b.vec[at] ?? 0)) ** 2;
	});

	const distance = Math.sqrt(sum) + a.height + b.height;
	const adjusted = distance + a.adjustment + b.adjustment;
	return adjusted > 0 ? adjusted : distance;
}

/**
 * Sorts items by the estimated round-trip time from their node to the node `near`. Items without a comparable
 * coordinate come last, and ties keep their order. Returns the same array if `near` has no coordinates.
 */
export function sortNear<Item>(
	list: readonly Item[],
	nodeOf: (item: Item) => string,
	near: string,
	coordinatesOf: CoordinateLookup,
): readonly Item[] {
	const from = coordinatesOf(near);
	if (from.length === 0) return list;

	const distances = new Map<string, number>();
	const cachedDistance = (item: Item) => {
		const node = nodeOf(item);
		const cached = distances.get(node);
		if (cached !== undefined) return cached;
		const distance = distanceBetween(from, coordinatesOf(node));
		distances.set(node, distance);
		return distance;
	};

	return Object.freeze(
		[...list].sort((a, b) => {
			const [left, right] = [cachedDistance(a), cachedDistance(b)];
			// Check for equality first, because both distances may be infinite, and Infinity minus Infinity is NaN.
			return left === right ? 0 : left - right;
		}),
	);
}

/**
 * Returns the shortest distance between two nodes. Only coordinates in the same network segment are comparable, so the
 * result is Infinity if the nodes share no segment.
 */
function distanceBetween(from: readonly CoordinateRecord[], to: readonly CoordinateRecord[]): number {
	let shortest = Number.POSITIVE_INFINITY;
	for (const a of from)
		for (const b of to)
			if (a.segment === b.segment) shortest = Math.min(shortest, distanceSeconds(a.coordinate, b.coordinate));
	return shortest;
}
