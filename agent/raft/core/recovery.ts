import { hardStateChanged, type RaftState } from "./state.ts";

/**
 * In a recovery with `peers.json`, each remaining server turns its whole log into a snapshot. These snapshots differ if
 * the logs did, but Raft treats every snapshot as committed, and never compares them. A server is therefore
 * "recovering" until it is known whose snapshot counts:
 *
 * - It needs the votes of all voters, and its own vote counts only if all voters agree. The first leader thus has the
 *   most up-to-date log, which contains every confirmed write that any of them has (Raft §5.4.1).
 * - It accepts no entries, and installs the leader's snapshot even if that ends before its own.
 *
 * This function ends that state, after the server has won an election or installed the leader's snapshot. Its replies
 * are held back until the next batch has stored the change.
 */
export function endRecovery(state: RaftState): void {
	if (!state.isRecovering) return;
	state.isRecovering = false;
	// The leader's snapshot may end before entries that this server has confirmed to it.
	if (state.leading === undefined) state.isCatchingUp = true;
	hardStateChanged(state);
}
