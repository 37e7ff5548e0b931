import { type Clock, type Timer, untilBeatMs } from "../../../lib/env/index.ts";

const lookMs = 1_000;
const rememberedMs = 10 * 60_000;

/**
 * Counts how often the leader or its term changed in the last ten minutes. Frequent changes mean that the servers are
 * overloaded or that the network between them is unreliable.
 */
export function countLeaderChanges(
	/** Returns the leader's address and term, or undefined if no leader is known. */
	leader: () => { readonly address: string; readonly term: number } | undefined,
	clock: Clock,
): { count(): number; close(): void } {
	let last: string | undefined;
	let changedMs: readonly number[] = [];
	let timer: Timer | undefined;
	const recent = () => changedMs.filter((ms) => ms > clock.monotonicMs() - rememberedMs);

	const look = () => {
		const found = leader();
		if (found !== undefined) {
			const now = `${found.term} ${found.address}`;
			if (last !== undefined && now !== last) changedMs = [...recent(), clock.monotonicMs()];
			last = now;
		}
		timer = clock.after(untilBeatMs(lookMs, clock), look);
	};

	look();
	return { count: () => recent().length, close: () => timer?.cancel() };
}
