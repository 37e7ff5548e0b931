import { pause } from "../../lib/env/index.ts";
import { nodeClock } from "../../lib/node/clock.ts";
import { asDiscoError, retryDelayMs, type WatchOptions } from "../watch.ts";

export interface RetryOptions extends Partial<Pick<WatchOptions, "clock" | "random" | "signal" | "backoff">> {
	/** Maximum number of attempts (default: 5). */
	readonly attemptsMax?: number;
}

const attemptsMaxDefault = 5;

/**
 * Retries a call that fails with a `retryable` error, with exponential backoff. Throws the last error when the attempts
 * are used up, and throws any other error immediately. Use it only for calls that are safe to run twice.
 */
export async function retry<T>(call: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
	const { clock = nodeClock, attemptsMax = attemptsMaxDefault } = options;
	const random = options.random ?? { next: Math.random };
	const signal = options.signal ?? new AbortController().signal;

	for (let attempt = 1; ; attempt++) {
		try {
			return await call();
		} catch (thrown) {
			const error = asDiscoError(thrown);
			if (!error.retryable || attempt >= attemptsMax || signal.aborted) throw error;

			const delayMs = retryDelayMs(attempt, { random, ...(options.backoff && { backoff: options.backoff }) });
			await pause(delayMs, clock, signal);
			if (signal.aborted) throw error;
		}
	}
}
