import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Random } from "../../../lib/env/index.ts";

/**
 * A node's position in a space where distance represents round-trip time. Distances are in seconds. The field names are
 * those of Serf's wire format.
 */
export interface Coordinate {
	/** The position vector, of length `dimensions`. */
	readonly Vec: readonly number[];
	/** How uncertain this coordinate is, as a relative error. An uncertain coordinate moves further in each update. */
	readonly Error: number;
	/** A correction that is added to every distance, for effects that the position cannot represent. */
	readonly Adjustment: number;
	/** The latency of the node's own link to the network, which every round trip includes. */
	readonly Height: number;
}

// The tuning parameters are Serf's defaults, so that our coordinates are comparable with those of Consul's agents.

const dimensions = 8;
/** The upper limit of `Error`, and its initial value. */
const errorMax = 1.5;
/** How strongly one measurement changes `Error` (c_e in the Vivaldi paper). */
const errorGain = 0.25;
/** How strongly one measurement moves the position (c_c in the Vivaldi paper). */
const forceGain = 0.25;
/** Number of recent measurements from which `Adjustment` is computed. */
const adjustmentWindow = 20;
const heightMin = 1e-5;
/** Number of recent round-trip times per node whose median is used, to filter out outliers. */
const latencyWindow = 3;
/** The higher this is, the weaker the pull towards the origin. */
const gravityRho = 150;
/** Longer round trips are rejected as invalid. */
const roundTripSecondsMax = 10;
/** Smaller values are treated as zero, to avoid dividing by them. */
const zeroThreshold = 1e-6;
/** Maximum number of nodes whose recent round-trip times are remembered. The oldest are evicted first. */
const trackedNodesMax = 10_000;

export const originCoordinate: Coordinate = {
	Vec: new Array<number>(dimensions).fill(0),
	Error: errorMax,
	Adjustment: 0,
	Height: heightMin,
};

/** Returns whether the coordinate has the right number of dimensions and only finite values. */
export function isValidCoordinate({ Vec, Error: error, Adjustment, Height }: Coordinate): boolean {
	return Vec.length === dimensions && [...Vec, error, Adjustment, Height].every(Number.isFinite);
}

/**
 * Returns the estimated round-trip time in seconds, truncated to whole nanoseconds. The adjustments are ignored if they
 * would make it zero or negative.
 */
export function distanceSeconds(a: Coordinate, b: Coordinate): number {
	const raw = rawDistance(a, b);
	const adjusted = raw + a.Adjustment + b.Adjustment;
	return Math.trunc((adjusted > 0 ? adjusted : raw) * 1e9) / 1e9;
}

/** Maintains this node's coordinate and updates it with every measured round trip (the Vivaldi algorithm). */
export class CoordinateClient {
	readonly #random: Random;
	readonly #latencies = new BoundedMap<string, number[]>({ entriesMax: trackedNodesMax });
	#coordinate: Coordinate;
	#adjustments: number[] = new Array<number>(adjustmentWindow).fill(0);
	#adjustmentIndex = 0;

	constructor(random: Random, start: Coordinate = originCoordinate) {
		this.#random = random;
		this.#coordinate = start;
	}

	get coordinate(): Coordinate {
		return this.#coordinate;
	}

	/** Removes the measurements for a node that is gone. */
	forget(node: string): void {
		this.#latencies.delete(node);
	}

	/**
	 * Moves our coordinate after a measurement. Returns false and changes nothing if the other coordinate or the round
	 * trip is invalid.
	 */
	update(node: string, other: Coordinate, roundTripSeconds: number): boolean {
		if (!isValidCoordinate(other) || roundTripSeconds < 0 || roundTripSeconds > roundTripSecondsMax) return false;

		const seconds = this.#smoothLatency(node, roundTripSeconds);
		let moved = this.#applyMeasurement(other, seconds);
		moved = this.#updateAdjustment(moved, other, seconds);
		moved = this.#pullToOrigin(moved);

		// Start again from the origin if the arithmetic has produced an infinite value or NaN.
		this.#coordinate = isValidCoordinate(moved) ? moved : originCoordinate;
		return true;
	}

	/** Records a sample and returns the median of the node's recent round-trip times. */
	#smoothLatency(node: string, seconds: number): number {
		const samples = [...(this.#latencies.peek(node) ?? []), seconds].slice(-latencyWindow);
		this.#latencies.set(node, samples);
		return [...samples].sort((a, b) => a - b)[Math.floor(samples.length / 2)] ?? seconds;
	}

	/**
	 * Returns our coordinate, moved so that its distance from `other` is closer to the measured round-trip time, and with
	 * its error updated. The less certain our coordinate is compared with the other, the further it moves.
	 */
	#applyMeasurement(other: Coordinate, measuredSeconds: number): Coordinate {
		const self = this.#coordinate;
		const seconds = Math.max(measuredSeconds, zeroThreshold);
		const distance = distanceSeconds(self, other);
		const relativeError = Math.abs(distance - seconds) / seconds;

		const totalError = Math.max(self.Error + other.Error, zeroThreshold);
		const weight = self.Error / totalError;
		const error = Math.min(errorMax, errorGain * weight * relativeError + self.Error * (1 - errorGain * weight));

		return this.#applyForce({ ...self, Error: error }, other, forceGain * weight * (seconds - distance));
	}

	/**
	 * Sets `Adjustment` to half of the average difference between recent measurements and their estimates. It is half
	 * because a distance includes the adjustments of both nodes.
	 */
	#updateAdjustment(moved: Coordinate, other: Coordinate, seconds: number): Coordinate {
		this.#adjustments[this.#adjustmentIndex] = seconds - rawDistance(moved, other);
		this.#adjustmentIndex = (this.#adjustmentIndex + 1) % adjustmentWindow;
		const sum = this.#adjustments.reduce((total, sample) => total + sample, 0);
		return { ...moved, Adjustment: sum / (2 * adjustmentWindow) };
	}

	/** Pulls the coordinate slightly towards the origin, so that the whole pool does not drift over time. */
	#pullToOrigin(moved: Coordinate): Coordinate {
		const distance = distanceSeconds(originCoordinate, moved);
		return this.#applyForce(moved, originCoordinate, -1 * (distance / gravityRho) ** 2);
	}

	/** Moves a coordinate by `force` away from the other, or towards it if `force` is negative. */
	#applyForce(self: Coordinate, other: Coordinate, force: number): Coordinate {
		const { unit, magnitude } = this.#direction(self.Vec, other.Vec);
		const Vec = self.Vec.map((value, at) => value + (unit[at] ?? 0) * force);
		const Height =
			magnitude > zeroThreshold
				? Math.max(heightMin, ((self.Height + other.Height) * force) / magnitude + self.Height)
				: self.Height;
		return { ...self, Vec, Height };
	}

	/**
	 * Returns the unit vector and the distance from `from` to `to`. The direction is random if the two points coincide.
	 */
	#direction(to: readonly number[], from: readonly number[]): { unit: readonly number[]; magnitude: number } {
		const difference = to.map((value, at) => value - (from[at] ?? 0));
		const magnitude = vectorLength(difference);
		if (magnitude > zeroThreshold) return { unit: difference.map((value) => value * (1 / magnitude)), magnitude };

		const randomVector = to.map(() => this.#random.next() - 0.5);
		const size = vectorLength(randomVector);
		const unit =
			size > zeroThreshold ? randomVector.map((value) => value * (1 / size)) : to.map((_, at) => (at === 0 ? 1 : 0));
		return { unit, magnitude: 0 };
	}
}

/** Returns the distance between two coordinates without their adjustments. */
function rawDistance(a: Coordinate, b: Coordinate): number {
	return vectorLength(a.Vec.map((value, at) => value - (b.Vec[at] ?? 0))) + a.Height + b.Height;
}

function vectorLength(vector: readonly number[]): number {
	return Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0));
}
