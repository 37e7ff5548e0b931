import { hardStateChanged, type RaftState } from "./state.ts";
import type { AppendRequest } from "./types.ts";

/**
 * Ends catch-up if the log now has every committed entry that this server may have confirmed before it lost its disk.
 * Called after an append request is accepted.
 *
 * Committed entries from earlier terms come before the leader's first entry. Those from the leader's own term end at
 * the commit index of the first accepted request, because the leader discarded this server's earlier confirmations when
 * it rejected a request. Later commit indexes are ignored, so that a slow server can still catch up under load.
 */
export function checkCaughtUp(state: RaftState, { term, from, previous, entries, commitIndex }: AppendRequest): void {
	if (!state.isCatchingUp) return;
	if (state.catchUpGoal?.term !== term) state.catchUpGoal = { term, index: commitIndex };

	const last = entries.at(-1) ?? previous;
	if (last.term !== term || last.index < state.catchUpGoal.index) return;

	// The lost disk may have held a vote in this term, so this server must not vote for any other candidate.
	state.votedFor ??= from.id;
	endCatchUp(state);
}

/** Restores this server's full voting rights. Its replies are held back until the next batch has stored the change. */
export function endCatchUp(state: RaftState): void {
	if (!state.isCatchingUp) return;
	state.isCatchingUp = false;
	state.hasJustCaughtUp = true;
	hardStateChanged(state);
}
