import type { TrafficCounts } from "../api/index.ts";
import { meanResponseMs } from "./counts.ts";

/** Cold starts are slow, and many clients are impatient, so a shorter wait alone does not count as a failure. */
export const waitLimitMsMin = 5_000;
export const waitLimitMsMax = 30_000;
/** The last position of `InstanceTraffic.Departures`. */
const departureSecondsMax = 60;

/**
 * Returns how long a client must have waited for its departure to count as a failure, in the status and in a
 * deployment. The limit follows the mean, because one slow export would otherwise excuse every later hang.
 */
export function waitLimitMs(usual: TrafficCounts, shortestMs = waitLimitMsMin): number {
	return Math.max(shortestMs, Math.min(2 * meanResponseMs(usual), waitLimitMsMax));
}

/** Rounds a wait to seconds, because a client with a timeout of 5 s reaches the balancer with slightly less. */
export function departureSeconds(waitedMs: number): number {
	return Math.min(Math.round(waitedMs / 1_000), departureSecondsMax);
}
