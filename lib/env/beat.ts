import type { Clock, Timer } from "./clock.ts";

const beatMs = 500;

/**
 * Calls back at the half-second boundary nearest to `delayMs` from now. `delayMs` must be at least 500. Periodic tasks
 * use this to run together, because waking an idle process costs more than most of the tasks do.
 */
export function afterAbout(delayMs: number, clock: Clock, callback: () => void): Timer {
	const nowMs = clock.monotonicMs();
	return clock.after(Math.round((nowMs + delayMs) / beatMs) * beatMs - nowMs, callback);
}

/** A timer can fire slightly early. This margin keeps it from waiting for the same beat again. */
const earlyMsMax = 5;

/**
 * Returns the time until the next multiple of `intervalMs`, at which all tasks with that interval or a divisor of it
 * run.
 */
export function untilBeatMs(intervalMs: number, clock: Clock): number {
	return intervalMs + earlyMsMax - ((clock.monotonicMs() + earlyMsMax) % intervalMs);
}
