import type { Clock, Timer } from "./clock.ts";

/** Aligned timers fire at multiples of this interval, which are called ticks. */
const tickMs = 500;

/**
 * Calls back at the half-second boundary nearest to `delayMs` from now. `delayMs` must be at least 500. Periodic tasks
 * use this to run together, because waking an idle process costs more than most of the tasks do.
 */
export function afterAbout(delayMs: number, clock: Clock, callback: () => void): Timer {
	const nowMs = clock.monotonicMs();
	return clock.after(Math.round((nowMs + delayMs) / tickMs) * tickMs - nowMs, callback);
}

/**
 * A timer can fire slightly early. A tick that is this close counts as already reached, so that the caller does not run
 * twice for the same tick.
 */
const earlyMsMax = 5;

/**
 * Returns the time until the clock reaches the next multiple of `intervalMs`. Tasks that wait this way wake up together
 * if their intervals are equal, or if one is a multiple of the other.
 */
export function untilNextTickMs(intervalMs: number, clock: Clock): number {
	return intervalMs + earlyMsMax - ((clock.monotonicMs() + earlyMsMax) % intervalMs);
}

/** Returns the time until the last multiple of `intervalMs` within `limitMs`, but at least until the next one. */
export function untilLastTickMs(intervalMs: number, limitMs: number, clock: Clock): number {
	const nextMs = untilNextTickMs(intervalMs, clock);
	const skippedTicks = Math.floor((limitMs + earlyMsMax - nextMs) / intervalMs);
	return nextMs + Math.max(0, skippedTicks) * intervalMs;
}
