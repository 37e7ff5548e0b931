import type { TrafficCounts } from "../api/index.ts";
import { meanResponseMs } from "./counts.ts";

/** Cold starts are slow, and many clients are impatient, so a shorter wait never counts against an application. */
export const waitLimitMsMin = 5_000;
/** The slowest response may be an outlier, so it raises the limit only this far. */
export const waitLimitMsMax = 30_000;
/** The last position of `InstanceTraffic.Departures`. */
export const departureSecondsMax = 60;

/**
 * Returns how long a request may wait before it counts as failed, in the status and in a deployment: twice as long as
 * the slowest of these responses.
 */
export function waitLimitMs(usual: TrafficCounts): number {
	const meanMs = meanResponseMs(usual);
	const capMs = Math.max(waitLimitMsMax, 4 * meanMs);
	return Math.max(waitLimitMsMin, Math.min(2 * Math.max(usual.SlowestMs, meanMs), capMs));
}

/** Rounds a wait to seconds, because a client with a timeout of 5 s reaches the balancer with slightly less. */
export function departureSeconds(waitedMs: number): number {
	return Math.min(Math.round(waitedMs / 1_000), departureSecondsMax);
}
