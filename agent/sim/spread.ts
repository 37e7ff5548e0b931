import type { GossipPool } from "./gossip-pool.ts";
import type { Simulation } from "./simulation.ts";

/** How fast a change spread through the pool, and how much traffic the pool sent in that time. */
export interface Spread {
	/** Description of the change. */
	readonly of: string;
	/**
	 * Milliseconds until 50, 90, 99 and 100% of the expected members knew about the change. An entry is undefined if that
	 * share was never reached.
	 */
	readonly untilMs: readonly (number | undefined)[];
	/** Average per member, including unrelated traffic. */
	readonly packetsEach: number;
	readonly bytesEach: number;
}

/** The shares of members that correspond to the entries of `untilMs`. */
export const spreadShares = [0.5, 0.9, 0.99, 1] as const;

/**
 * Advances time in steps of `stepMs` until `known()` reaches `wanted` or `limitMs` has passed, and reports how fast the
 * change spread.
 */
export async function watchSpread(
	{ simulation, pool }: { readonly simulation: Simulation; readonly pool: GossipPool },
	what: {
		readonly of: string;
		readonly known: () => number;
		readonly wanted: number;
		readonly stepMs: number;
		readonly limitMs: number;
	},
): Promise<Spread> {
	const startMs = simulation.clock.monotonicMs();
	const before = pool.sent();

	const reached: number[] = [];
	for (;;) {
		const passedMs = simulation.clock.monotonicMs() - startMs;
		const known = what.known();
		while (reached.length < spreadShares.length && known >= what.wanted * (spreadShares[reached.length] as number))
			reached.push(passedMs);

		if (reached.length === spreadShares.length || passedMs >= what.limitMs) break;
		await simulation.run(what.stepMs);
	}

	const after = pool.sent();
	return {
		of: what.of,
		untilMs: spreadShares.map((_, at) => reached[at]),
		packetsEach: (after.packets - before.packets) / pool.members.length,
		bytesEach: (after.bytes - before.bytes) / pool.members.length,
	};
}
