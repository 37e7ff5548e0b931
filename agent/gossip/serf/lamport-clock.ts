/** A logical clock that orders events across members (Lamport 1978). It starts at 1, like Serf's clock. */
export class LamportClock {
	#time: number;

	constructor(time = 1) {
		this.#time = time;
	}

	get time(): number {
		return this.#time;
	}

	increment(): number {
		this.#time++;
		return this.#time;
	}

	/** Moves the clock past `seen`, the time of an event from another member. */
	witness(seen: number): void {
		// Ignore times near the largest safe integer. No real pool reaches them, and the clock would be unable to advance
		// afterwards.
		if (seen >= this.#time && seen < Number.MAX_SAFE_INTEGER - 1) this.#time = seen + 1;
	}
}
