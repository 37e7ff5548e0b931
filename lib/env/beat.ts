import type { Clock, Timer } from "./clock.ts";

const beatMs = 500;

/**
 * Calls back at the full or half second that is nearest to `delayMs` from now, which must be at least 500. Periodic tasks use it to run together,
 * because waking an idle process costs more than most of them.
 */
export function afterAbout(delayMs: number, clock: Clock, callback: () => void): Timer {
	const nowMs = clock.monotonicMs();
	return clock.after(Math.round((nowMs + delayMs) / beatMs) * beatMs - nowMs, callback);
}

/** A timer can fire a little early, and must not then wait for the same beat again. */
const earlyMsMax = 5;

/** Returns the time until the next multiple of `intervalMs`, at which all tasks with that interval or a divisor of it run. */
export function untilBeatMs(intervalMs: number, clock: Clock): number {
	return intervalMs + earlyMsMax - ((clock.monotonicMs() + earlyMsMax) % intervalMs);
}
