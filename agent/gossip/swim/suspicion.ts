import type { Clock, Timer } from "../../../lib/env/index.ts";
import { suspicionRemainingMs } from "./formulas.ts";

/**
 * Times the period in which a suspect member can refute the suspicion before it is declared dead. The period starts at
 * `maxMs`, and each additional member that confirms the suspicion shortens it towards `minMs`.
 */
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
		/** The member that first raised the suspicion. */
		readonly from: string;
		/** Number of confirmations at which the period reaches `minMs`. With 0, it is `minMs` from the start. */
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

	/**
	 * Counts a confirmation. Returns true if it counted, in which case it must be rebroadcast. It does not count if it is
	 * a duplicate, or if there are already enough.
	 */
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
