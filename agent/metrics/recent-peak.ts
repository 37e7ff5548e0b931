import type { Clock } from "../../lib/env/index.ts";

const windowMs = 60_000;

/**
 * Returns a function that reads the highest value of the last minute. `take` returns the highest value since its
 * previous call and then resets it. Without this wrapper, each of several readers (Prometheus, OTLP, a person) would
 * miss the peaks that another reader had already taken.
 */
export function trackRecentPeak(take: () => number, clock: Pick<Clock, "monotonicMs">): () => number {
	let peaks: { readonly atMs: number; readonly value: number }[] = [];
	return () => {
		const nowMs = clock.monotonicMs();
		const value = take();
		// Drop peaks that are too old or no higher than the new value. The list stays in descending order, so its first
		// entry is the maximum.
		peaks = [...peaks.filter((peak) => nowMs - peak.atMs < windowMs && peak.value > value), { atMs: nowMs, value }];
		return peaks[0]?.value ?? value;
	};
}
