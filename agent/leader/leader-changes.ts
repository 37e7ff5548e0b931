import type { Activity, Clock, Timer } from "../../lib/env/index.ts";

const pollMs = 1_000;
const windowMs = 10 * 60_000;

/**
 * Counts how often the leader or its term changed in the last ten minutes. Frequent changes mean that the servers are
 * overloaded or that the network between them is unreliable.
 */
export function countLeaderChanges(
	/** Returns the leader's address and term, or undefined if no leader is known. */
	leader: () => { readonly address: string; readonly term: number } | undefined,
	isLeader: () => boolean,
	{ clock, activity }: { readonly clock: Clock; readonly activity: Activity },
): { count(): number; close(): void } {
	let lastLeader: string | undefined;
	let changeTimes: readonly number[] = [];
	let timer: Timer | undefined;
	const recent = () => changeTimes.filter((ms) => ms > clock.monotonicMs() - windowMs);

	const poll = () => {
		const found = leader();
		if (found !== undefined) {
			const current = `${found.term} ${found.address}`;
			if (lastLeader !== undefined && current !== lastLeader) changeTimes = [...recent(), clock.monotonicMs()];
			lastLeader = current;
		}
		// An election causes an event only on the old and the new leader.
		timer = activity.afterTick(pollMs, poll, { hasWork: !isLeader() });
	};

	poll();
	return { count: () => recent().length, close: () => timer?.cancel() };
}
