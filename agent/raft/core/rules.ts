import type { Position } from "./types.ts";

/**
 * The decisions that the proofs in the Raft paper depend on, as pure functions. Tests can replace them with wrong ones,
 * to verify that the resulting bugs are detected.
 */
export interface Rules {
	/** Returns true if the candidate's log is at least as up-to-date as the voter's (§5.4.1). */
	upToDate(candidate: Position, voter: Position): boolean;

	/**
	 * Returns true if an entry is committed as soon as a quorum has stored it. This holds only for entries from the
	 * current term. Entries from earlier terms are committed indirectly, together with a later entry (§5.4.2).
	 */
	commitsByCounting(entryTerm: number, currentTerm: number): boolean;

	/**
	 * Returns the index through which a follower may commit. Its log is known to match the leader's through
	 * `lastNewIndex` (figure 2, AppendEntries 5).
	 */
	followerCommitIndex(leaderCommitIndex: number, lastNewIndex: number, lastIndex: number): number;

	/**
	 * Returns true if a leader may change the membership, which requires that an entry from its own term (`firstIndex` or
	 * later) is committed. Until then, the quorum for a previous leader's unfinished change might not overlap the quorum
	 * for the new change (correction to thesis §4.1).
	 */
	mayChangeMembers(commitIndex: number, firstIndex: number): boolean;
}

export const raftRules: Rules = {
	upToDate: (candidate, voter) =>
		candidate.term !== voter.term ? candidate.term > voter.term : candidate.index >= voter.index,
	commitsByCounting: (entryTerm, currentTerm) => entryTerm === currentTerm,
	followerCommitIndex: (leaderCommitIndex, lastNewIndex) => Math.min(leaderCommitIndex, lastNewIndex),
	mayChangeMembers: (commitIndex, firstIndex) => commitIndex >= firstIndex,
};

/**
 * Returns the largest value that a majority of `values` has reached, or 0 if there are none. For example, the result
 * for 9, 7 and 4 is 7. Used for the highest index that a quorum has stored (Raft §5.3), and also for the time of the
 * last contact with a quorum and for confirmed heartbeat rounds.
 */
export function majorityValue(values: readonly number[]): number {
	if (values.length === 0) return 0;
	const descending = [...values].sort((a, b) => b - a);
	return descending[Math.floor(descending.length / 2)] ?? 0;
}

export function isMajority(count: number, voterCount: number): boolean {
	return voterCount > 0 && count > Math.floor(voterCount / 2);
}
