import { histogramLimits } from "../../lib/metrics/index.ts";

/**
 * Statistics on how long changes took to propagate, from the agent's response until the last HAProxy had applied them.
 */
export interface Propagation {
	readonly Count: number;
	readonly SumSeconds: number;
	readonly LastSeconds: number | null;
	/** A cumulative histogram, as in Prometheus: each bucket counts the changes that took at most `LimitSeconds`. */
	readonly Buckets: readonly { readonly LimitSeconds: number; readonly Count: number }[];
}

/** Creates a histogram of propagation times. */
export function createPropagation() {
	const counts = histogramLimits.map(() => 0);
	let count = 0;
	let sumS = 0;
	let lastS: number | null = null;

	return {
		observe(seconds: number): void {
			count++;
			sumS += seconds;
			lastS = seconds;
			for (const [position, limitS] of histogramLimits.entries()) {
				if (seconds <= limitS) counts[position] = (counts[position] ?? 0) + 1;
			}
		},

		read: (): Propagation => ({
			Count: count,
			SumSeconds: sumS,
			LastSeconds: lastS,
			Buckets: histogramLimits.map((limitS, position) => ({ LimitSeconds: limitS, Count: counts[position] ?? 0 })),
		}),
	};
}
