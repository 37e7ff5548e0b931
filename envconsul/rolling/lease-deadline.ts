import type { Clock, Timer } from "../../lib/env/index.ts";

/**
 * Limits how long a restart may wait for its turn in a rolling restart. After Vault has replaced a leased secret, the
 * running child still uses the old one, so it must be restarted before that lease expires.
 */
export class LeaseDeadline {
	readonly #clock: Clock;
	readonly #onDue: () => void;
	#due = new AbortController();
	#scheduled: { readonly atMs: number; readonly timer: Timer } | undefined;

	constructor(clock: Clock, onDue: () => void) {
		this.#clock = clock;
		this.#onDue = onDue;
	}

	/**
	 * Aborted when half of the old secret's remaining lifetime has passed. The other half is reserved for the restart.
	 */
	get signal(): AbortSignal {
		return this.#due.signal;
	}

	/** Whether the child has a secret that Vault has replaced. */
	get isPending(): boolean {
		return this.#scheduled !== undefined;
	}

	/**
	 * Records that a replaced secret expires at this monotonic time. If several secrets expire, the earliest deadline
	 * applies.
	 */
	recordExpiry(endMs: number): void {
		const nowMs = this.#clock.monotonicMs();
		const delayMs = Math.max(0, (endMs - nowMs) / 2);
		if (this.#scheduled !== undefined && this.#scheduled.atMs <= nowMs + delayMs) return;

		this.#scheduled?.timer.cancel();
		const timer = this.#clock.after(delayMs, () => {
			this.#due.abort();
			this.#onDue();
		});
		this.#scheduled = { atMs: nowMs + delayMs, timer };
	}

	/** Clears the deadline, because the child now has the current secrets. */
	clear(): void {
		this.#scheduled?.timer.cancel();
		this.#scheduled = undefined;
		if (this.#due.signal.aborted) this.#due = new AbortController();
	}
}
