import type { Clock } from "../../lib/env/index.ts";

/** Remembers how long each server has been healthy or unhealthy. */
export interface HealthTimes {
	/** Records the server's current health, and returns when it last changed, in milliseconds since the Unix epoch. */
	sinceMs(id: string, healthy: boolean): number;
	clear(): void;
}

export function createHealthTimes(clock: Clock): HealthTimes {
	const healthById = new Map<string, { readonly healthy: boolean; readonly sinceMs: number }>();
	return {
		sinceMs(id, healthy) {
			const previous = healthById.get(id);
			const nowMs = clock.nowMs();

			// If the wall clock was set back, `sinceMs` is in the future, so start counting again. Otherwise autopilot would
			// not promote the server to a voter until the clock had caught up.
			if (previous?.healthy === healthy && previous.sinceMs <= nowMs) return previous.sinceMs;

			healthById.set(id, { healthy, sinceMs: nowMs });
			return nowMs;
		},
		clear: () => healthById.clear(),
	};
}
