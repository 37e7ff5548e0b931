import { type Clock, type Timer, untilBeatMs } from "../../../lib/env/index.ts";

const pollMs = 1_000;
const windowMs = 10 * 60_000;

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
	const recent = () => changedMs.filter((ms) => ms > clock.monotonicMs() - windowMs);

	const poll = () => {
		const found = leader();
		if (found !== undefined) {
			const current = `${found.term} ${found.address}`;
			if (last !== undefined && current !== last) changedMs = [...recent(), clock.monotonicMs()];
			last = current;
		}
		timer = clock.after(untilBeatMs(pollMs, clock), poll);
	};

	poll();
	return { count: () => recent().length, close: () => timer?.cancel() };
}
