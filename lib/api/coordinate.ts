/** A position in the network, from which round-trip times can be estimated (Vivaldi). */
export interface Coordinate {
	readonly Vec: readonly number[];
	readonly Error: number;
	readonly Adjustment: number;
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
