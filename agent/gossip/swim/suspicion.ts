import type { Clock, Timer } from "../../../lib/env/index.ts";
import { suspicionRemainingMs } from "./formulas.ts";

/** Times the period in which a suspect member can refute the suspicion. Each additional accuser shortens it. */
export class Suspicion {
	readonly #clock: Clock;
	readonly #wanted: number;
	readonly #minMs: number;
	readonly #maxMs: number;
	readonly #startedMs: number;
	readonly #onTimeout: () => void;
	readonly #accusers: Set<string>;
	#timer: Timer;

	constructor(options: {
		readonly clock: Clock;
		readonly from: string;
		/** Number of confirmations that shorten the time to `minMs`. */
		readonly wanted: number;
		readonly minMs: number;
		readonly maxMs: number;
		readonly onTimeout: () => void;
	}) {
		const { clock, from, wanted, minMs, maxMs, onTimeout } = options;
		this.#clock = clock;
		this.#wanted = wanted;
		this.#minMs = minMs;
		this.#maxMs = maxMs;
		this.#onTimeout = onTimeout;

		this.#accusers = new Set([from]);
		this.#startedMs = clock.monotonicMs();
		this.#timer = clock.after(wanted < 1 ? minMs : maxMs, onTimeout);
	}

	/** Counts a confirmation. Returns whether it is new and must be rebroadcast. */
	confirm(from: string): boolean {
		if (this.#accusers.size > this.#wanted || this.#accusers.has(from)) return false;
		this.#accusers.add(from);

		this.#timer.cancel();
		const remainingMs = suspicionRemainingMs({
			confirmations: this.#accusers.size - 1,
			wanted: this.#wanted,
			elapsedMs: this.#clock.monotonicMs() - this.#startedMs,
			minMs: this.#minMs,
			maxMs: this.#maxMs,
		});
		this.#timer = this.#clock.after(Math.max(0, remainingMs), this.#onTimeout);
		return true;
	}

	/** Number of members that have confirmed the suspicion. */
	get confirmations(): number {
		return this.#accusers.size - 1;
	}

	cancel(): void {
		this.#timer.cancel();
	}
}
