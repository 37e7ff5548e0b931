import type { Clock } from "../../../lib/env/index.ts";

const windowMs = 60_000;

/**
 * Returns a function that reads the highest value of the last minute. `take` returns the highest value since its
 * previous call, so without this, each of several readers (Prometheus, OTLP, a person) would miss the peaks that
 * another had already taken.
 */
export function recentPeak(take: () => number, clock: Pick<Clock, "monotonicMs">): () => number {
	let peaks: { readonly atMs: number; readonly value: number }[] = [];
	return () => {
		const nowMs = clock.monotonicMs();
		const value = take();
		// A peak that is followed by a higher one is not needed.
		peaks = [...peaks.filter((peak) => nowMs - peak.atMs < windowMs && peak.value > value), { atMs: nowMs, value }];
		return peaks[0]?.value ?? value;
	};
}
