import { type Clock, pause } from "../../lib/env/index.ts";
import type { Fetched, FetchOptions } from "./dependency.ts";

/**
 * Emulates a blocking query by polling. The first call (index 0) returns immediately. Later calls read every
 * `intervalMs`, and return when the value has changed or the wait time is over.
 *
 * `previous` remembers the last value between calls, so the caller must pass the same object each time. It starts as
 * `{}`.
 */
export async function pollingFetch(
	clock: Clock,
	options: FetchOptions,
	intervalMs: number,
	read: () => Promise<unknown>,
	previous: { text?: string },
): Promise<Fetched> {
	const deadlineMs = clock.monotonicMs() + options.waitMs;
	for (;;) {
		if (options.index > 0) {
			await pause(intervalMs, clock, options.signal);
			options.signal.throwIfAborted();
		}

		const value = await read();
		const text = typeof value === "string" ? value : JSON.stringify(value);
		const changed = text !== previous.text;
		previous.text = text;

		if (options.index === 0) return { value, index: 1, lastContactMs: 0 };
		if (changed) return { value, index: options.index + 1, lastContactMs: 0 };
		if (clock.monotonicMs() >= deadlineMs) return { value, index: options.index, lastContactMs: 0 };
	}
}
