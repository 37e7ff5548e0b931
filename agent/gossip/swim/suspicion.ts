import type { Clock, Timer } from "../../../lib/env/index.ts";
import { suspicionRemainingMs } from "./formulas.ts";

/**
 * Times the period in which a suspect member can refute the suspicion before it is declared dead. The period starts at
 * `maxMs`, and each additional member that confirms the suspicion shortens it towards `minMs`.
 */
export class Suspicion {
	readonly #clock: Clock;
	readonly #expectedConfirmations: number;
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
		readonly expectedConfirmations: number;
		readonly minMs: number;
		readonly maxMs: number;
		readonly onTimeout: () => void;
	}) {
		const { clock, from, expectedConfirmations, minMs, maxMs, onTimeout } = options;
		this.#clock = clock;
		this.#expectedConfirmations = expectedConfirmations;
		this.#minMs = minMs;
		this.#maxMs = maxMs;
		this.#onTimeout = onTimeout;

		this.#accusers = new Set([from]);
		this.#startedMs = clock.monotonicMs();
		this.#timer = clock.after(expectedConfirmations < 1 ? minMs : maxMs, onTimeout);
	}

	/**
	 * Counts a confirmation. Returns true if it counted, in which case it must be rebroadcast. It does not count if it is
	 * a duplicate, or if there are already enough.
	 */
	confirm(from: string): boolean {
		if (this.#accusers.size > this.#expectedConfirmations || this.#accusers.has(from)) return false;
		this.#accusers.add(from);

		this.#timer.cancel();
		const remainingMs = suspicionRemainingMs({
			confirmations: this.#accusers.size - 1,
			expectedConfirmations: this.#expectedConfirmations,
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
