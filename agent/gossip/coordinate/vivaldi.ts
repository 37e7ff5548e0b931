import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Random } from "../../../lib/env/index.ts";

/** A node's position in a space where distance represents round-trip time. All values are in seconds. */
export interface Coordinate {
	/** The position vector, of length `dimensions`. */
	readonly Vec: readonly number[];
	readonly Error: number;
	readonly Adjustment: number;
	readonly Height: number;
}

const dimensions = 8;
const errorMax = 1.5;
const errorGain = 0.25;
const forceGain = 0.25;
const adjustmentWindow = 20;
const heightMin = 1e-5;
const latencyWindow = 3;
const gravityRho = 150;
const roundTripSecondsMax = 10;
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
export function isCoordinate({ Vec, Error: error, Adjustment, Height }: Coordinate): boolean {
	return Vec.length === dimensions && [...Vec, error, Adjustment, Height].every(Number.isFinite);
}

/** Returns the estimated round-trip time in seconds, truncated to whole nanoseconds. */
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
		if (!isCoordinate(other) || roundTripSeconds < 0 || roundTripSeconds > roundTripSecondsMax) return false;

		const seconds = this.#smoothLatency(node, roundTripSeconds);
		let moved = this.#attract(other, seconds);
		moved = this.#adjust(moved, other, seconds);
		moved = this.#pullToOrigin(moved);

		this.#coordinate = isCoordinate(moved) ? moved : originCoordinate;
		return true;
	}

	/** Records a sample and returns the median of the node's recent round-trip times. */
	#smoothLatency(node: string, seconds: number): number {
		const samples = [...(this.#latencies.peek(node) ?? []), seconds].slice(-latencyWindow);
		this.#latencies.set(node, samples);
		return [...samples].sort((a, b) => a - b)[Math.floor(samples.length / 2)] ?? seconds;
	}

	#attract(other: Coordinate, measuredSeconds: number): Coordinate {
		const self = this.#coordinate;
		const seconds = Math.max(measuredSeconds, zeroThreshold);
		const distance = distanceSeconds(self, other);
		const relativeError = Math.abs(distance - seconds) / seconds;

		const totalError = Math.max(self.Error + other.Error, zeroThreshold);
		const weight = self.Error / totalError;
		const error = Math.min(errorMax, errorGain * weight * relativeError + self.Error * (1 - errorGain * weight));

		return this.#applyForce({ ...self, Error: error }, other, forceGain * weight * (seconds - distance));
	}

	#adjust(moved: Coordinate, other: Coordinate, seconds: number): Coordinate {
		this.#adjustments[this.#adjustmentIndex] = seconds - rawDistance(moved, other);
		this.#adjustmentIndex = (this.#adjustmentIndex + 1) % adjustmentWindow;
		const sum = this.#adjustments.reduce((total, sample) => total + sample, 0);
		return { ...moved, Adjustment: sum / (2 * adjustmentWindow) };
	}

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
		const between = to.map((value, at) => value - (from[at] ?? 0));
		const magnitude = length(between);
		if (magnitude > zeroThreshold) return { unit: between.map((value) => value * (1 / magnitude)), magnitude };

		const randomVector = to.map(() => this.#random.next() - 0.5);
		const size = length(randomVector);
		const unit =
			size > zeroThreshold ? randomVector.map((value) => value * (1 / size)) : to.map((_, at) => (at === 0 ? 1 : 0));
		return { unit, magnitude: 0 };
	}
}

function rawDistance(a: Coordinate, b: Coordinate): number {
	return length(a.Vec.map((value, at) => value - (b.Vec[at] ?? 0))) + a.Height + b.Height;
}

function length(vector: readonly number[]): number {
	return Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0));
}
