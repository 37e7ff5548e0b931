import { hardStateChanged, type RaftState } from "./state.ts";
import type { AppendRequest } from "./types.ts";

/**
 * A server that starts without a log is "catching up": it may be a voter that has lost its disk, so its vote does not
 * count fully. This function ends that state once the log has every committed entry that the server may have confirmed
 * earlier. Called after an append request is accepted.
 *
 * Two conditions ensure this. First, the log must reach an entry of the leader's term, because all committed entries of
 * earlier terms come before it. Second, the log must reach the commit index of the first request that was accepted in
 * this term. Later commits cannot rely on this server's lost confirmations, because the leader discarded those when
 * this server rejected a request. The goal does not move with later commit indexes, so that a slow server can still
 * catch up under load.
 */
export function checkCaughtUp(state: RaftState, { term, from, previous, entries, commitIndex }: AppendRequest): void {
	if (!state.isCatchingUp) return;
	if (state.catchUpGoal?.term !== term) state.catchUpGoal = { term, index: commitIndex };

	const last = entries.at(-1) ?? previous;
	if (last.term !== term || last.index < state.catchUpGoal.index) return;

	// The lost disk may have held a vote in this term. Record a vote for the leader, so that this server cannot vote for
	// a second candidate.
	state.votedFor ??= from.id;
	endCatchUp(state);
}

/** Lets this server's vote count fully again. Its replies are held back until the next batch has stored the change. */
export function endCatchUp(state: RaftState): void {
	if (!state.isCatchingUp) return;
	state.isCatchingUp = false;
	state.hasJustCaughtUp = true;
	hardStateChanged(state);
}
