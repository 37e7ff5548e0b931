import type { GossipPool } from "./gossip-pool.ts";
import type { Simulation } from "./simulation.ts";

/** How fast a change spread through the pool, and how much traffic the pool sent in that time. */
export interface Spread {
	/** Describes the change, for example "a leave". */
	readonly description: string;
	/**
	 * Milliseconds until 50, 90, 99 and 100% of the expected members knew about the change. An entry is undefined if that
	 * share was never reached.
	 */
	readonly untilMs: readonly (number | undefined)[];
	/** Average number of datagrams sent per member, including unrelated traffic. `bytesEach` is their total size. */
	readonly packetsEach: number;
	readonly bytesEach: number;
}

/** The fractions of members that correspond to the entries of `untilMs`. */
export const spreadShares = [0.5, 0.9, 0.99, 1] as const;

/**
 * Advances time in steps of `stepMs` until `countSeen()` reaches `expectedCount` or `limitMs` has passed, and reports
 * how fast the change spread.
 */
export async function watchSpread(
	{ simulation, pool }: { readonly simulation: Simulation; readonly pool: GossipPool },
	options: {
		readonly description: string;
		readonly countSeen: () => number;
		readonly expectedCount: number;
		readonly stepMs: number;
		readonly limitMs: number;
	},
): Promise<Spread> {
	const startMs = simulation.clock.monotonicMs();
	const before = pool.sent();

	const reachedAtMs: number[] = [];
	for (;;) {
		const elapsedMs = simulation.clock.monotonicMs() - startMs;
		const seenCount = options.countSeen();
		// Record the time for each fraction that was reached during this step.
		for (const share of spreadShares.slice(reachedAtMs.length)) {
			if (seenCount >= options.expectedCount * share) reachedAtMs.push(elapsedMs);
		}

		if (reachedAtMs.length === spreadShares.length || elapsedMs >= options.limitMs) break;
		await simulation.run(options.stepMs);
	}

	const after = pool.sent();
	return {
		description: options.description,
		untilMs: spreadShares.map((_, index) => reachedAtMs[index]),
		packetsEach: (after.packets - before.packets) / pool.members.length,
		bytesEach: (after.bytes - before.bytes) / pool.members.length,
	};
}
