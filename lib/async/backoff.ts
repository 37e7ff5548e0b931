import { type Clock, pause, type Random } from "../env/index.ts";

/** Delays start at `firstMs` and double until they reach `maxMs`. */
export interface BackoffLimits {
	readonly firstMs: number;
	readonly maxMs: number;
}

/** Caps the exponent so that the factor stays finite. Otherwise a `firstMs` of 0 times infinity would give NaN. */
const doublingsMax = 50;

/**
 * Returns the delay after `failures` consecutive failures, for callers that keep their own count. A count below 1 is
 * treated as 1.
 */
export function backoffMs({ firstMs, maxMs }: BackoffLimits, failures: number): number {
	const doublings = Math.min(Math.max(0, failures - 1), doublingsMax);
	return Math.min(maxMs, firstMs * 2 ** doublings);
}

/**
 * Shortens a delay by a random fraction between 0 and `fractionMax` (at most 1), so that many clients do not retry at
 * the same time.
 */
export function withJitter(delayMs: number, fractionMax: number, random: Pick<Random, "next">): number {
	return delayMs * (1 - fractionMax * random.next());
}

/** Exponential backoff for one sequence of attempts. */
export class Backoff {
	readonly #limits: BackoffLimits;
	#failures = 0;

	constructor(limits: BackoffLimits) {
		this.#limits = limits;
	}

	/** Counts a failure, and returns the delay before the next attempt. */
	nextMs(): number {
		this.#failures++;
		return backoffMs(this.#limits, this.#failures);
	}

	/** Counts a failure, and resolves when the next attempt is due or `signal` is aborted. */
	wait(clock: Clock, signal?: AbortSignal): Promise<void> {
		return pause(this.nextMs(), clock, signal);
	}

	/** Starts again with the first delay. */
	reset(): void {
		this.#failures = 0;
	}
}

/** Calls `attempt` until it succeeds, with a pause in between. Throws its error as soon as `mayRetry` returns false. */
export async function retry<Result>(
	attempt: () => Promise<Result>,
	options: { readonly clock: Clock; readonly pauseMs: number; mayRetry(error: unknown, failures: number): boolean },
): Promise<Result> {
	for (let failures = 1; ; failures++) {
		try {
			return await attempt();
		} catch (error) {
			if (!options.mayRetry(error, failures)) throw error;
			await pause(options.pauseMs, options.clock);
		}
	}
}
