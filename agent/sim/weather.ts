import type { Random } from "../../lib/env/index.ts";
import { between, type NetworkConditions } from "../../lib/env/testing/index.ts";

/**
 * Faults that the network has all the time. Rates are from 0 to 1. Messages with different delays can overtake each
 * other.
 */
export interface NetworkFaults {
	readonly delayMsMin: number;
	readonly delayMsMax: number;
	readonly lossRate: number;
	readonly duplicateRate: number;
}

/**
 * Simulates network conditions ("weather"): delay, loss, duplication and partitions. All decisions come from one random
 * number generator, so that runs are reproducible.
 */
export class SimulatedWeather implements NetworkConditions {
	readonly #random: Random;
	#faults: NetworkFaults;
	#cutOff: ReadonlySet<string> = new Set();
	#blocked = new Set<string>();

	constructor(random: Random, faults: NetworkFaults) {
		this.#random = random;
		this.#faults = faults;
	}

	get faults(): NetworkFaults {
		return this.#faults;
	}

	change(faults: NetworkFaults): void {
		this.#faults = faults;
	}

	/** Partitions these hosts from all others until `heal` is called. */
	cutOff(...addresses: readonly string[]): void {
		this.#cutOff = new Set(addresses);
	}

	/**
	 * Blocks messages from one host to another until `heal` is called. Datagrams still pass in the other direction, but
	 * streams between the two hosts stall in both directions.
	 */
	block(from: string, to: string): void {
		this.#blocked.add(`${from} ${to}`);
	}

	/** Whether the network is free of partitions and blocked links. Its constant faults are ignored. */
	get isFullyConnected(): boolean {
		return this.#cutOff.size === 0 && this.#blocked.size === 0;
	}

	/** Undoes all calls to `cutOff` and `block`. */
	heal(): void {
		this.#cutOff = new Set();
		this.#blocked = new Set();
	}

	/** Returns the delay of each copy of a datagram that arrives: none if it is lost, and two if it is duplicated. */
	datagram(from: string, to: string): readonly number[] {
		const { lossRate, duplicateRate } = this.#faults;
		const isLost = this.#random.next() < lossRate;
		const isDuplicated = !isLost && this.#random.next() < duplicateRate;
		const copiesIfDelivered = isDuplicated ? 2 : 1;
		const copies = isLost ? 0 : copiesIfDelivered;

		const delays: number[] = [];
		for (let copy = 0; copy < copies; copy++) delays.push(this.#delayMs());
		return this.#isSeparated(from, to) ? [] : delays;
	}

	/** Returns the delay of a chunk of a stream, or undefined while the path is blocked in either direction. */
	stream(from: string, to: string): number | undefined {
		const delayMs = this.#delayMs();
		return this.#isSeparated(from, to) || this.#blocked.has(`${to} ${from}`) ? undefined : delayMs;
	}

	#isSeparated(from: string, to: string): boolean {
		if (this.#cutOff.size > 0 && this.#cutOff.has(from) !== this.#cutOff.has(to)) return true;
		return this.#blocked.size > 0 && this.#blocked.has(`${from} ${to}`);
	}

	#delayMs(): number {
		return between(this.#random, this.#faults.delayMsMin, this.#faults.delayMsMax);
	}
}
