/**
 * A position in the Vivaldi network coordinate system. The distance between two coordinates estimates the round-trip
 * time between their nodes.
 */
export interface Coordinate {
	/** The position in a Euclidean space, in seconds. */
	readonly Vec: readonly number[];
	/** The estimated inaccuracy of this coordinate. */
	readonly Error: number;
	/** A correction for delays that the Euclidean model does not capture, in seconds. */
	readonly Adjustment: number;
	/** The delay of the node's own network link, which every round trip includes, in seconds. */
	readonly Height: number;
}

export interface NodeCoordinate {
	readonly Node: string;
	readonly Segment: string;
	readonly Coord: Coordinate;
}

/**
 * Returns the round-trip time that two Vivaldi coordinates predict: the distance between the vectors plus both heights.
 * Both adjustments are added too, unless that would make the sum negative.
 */
export function roundTripSeconds(a: Coordinate, b: Coordinate): number {
	const sumOfSquares = a.Vec.reduce((sum, x, index) => sum + (x - (b.Vec[index] ?? 0)) ** 2, 0);
	const unadjusted = Math.sqrt(sumOfSquares) + a.Height + b.Height;
	const adjusted = unadjusted + a.Adjustment + b.Adjustment;
	return adjusted > 0 ? adjusted : unadjusted;
}
