/** A follower's log and answers, as far as the leader knows. */
export interface Progress {
	/** Index of the last entry that is known to be equal in the follower's log and ours. */
	matchIndex: number;
	/** Index of the next entry to send. */
	nextIndex: number;
	/**
	 * `probe`: sends one call at a time, until the follower's log is known to match ours at some entry. `pipeline`: sends calls without
	 * waiting for the answers. `snapshot`: the follower needs entries that are compacted, and is receiving a snapshot.
	 */
	mode: "probe" | "pipeline" | "snapshot";
	/** Ids of the calls with entries that are not answered yet. */
	readonly inFlight: Set<number>;
	/** After a failure, the follower receives only heartbeats before this time. */
	retryAtMs: number;
	/** Number of failed calls in a row. */
	failureCount: number;
	/** Number of entries by which the next refused probe steps back. It doubles each time. */
	stepBack: number;
	/** Time when the latest answered call was sent. The follower still followed this leader then. */
	lastAckSentAtMs: number;
	/** The latest round of leadership questions that the follower has answered. */
	ackedRound: number;
	heartbeatDueMs: number;
	heartbeatFailureCount: number;
	/** Highest commit index that was sent to the follower. */
	toldCommitIndex: number;
	/** When to send a newer commit index, even if there are no new entries. */
	tellCommitAtMs: number | undefined;
}

interface Question {
	readonly token: unknown;
	readonly readIndex: number;
	/** Undefined until the round that answers the question begins. */
	round: number | undefined;
}

export interface Transfer {
	readonly token: unknown;
	readonly target: string;
	readonly dueMs: number;
	timeoutNowSent: boolean;
}

export interface LeaderState {
	readonly progress: Map<string, Progress>;
	/** Index of the first entry of this leadership. */
	readonly firstIndex: number;
	readonly sinceMs: number;
	/** Whether this server still leads only because it was stalled. Another leader may exist then. */
	isLeaseOver: boolean;
	questions: Question[];
	round: number;
	transfer: Transfer | undefined;
	/** A follower needs entries that are neither in memory nor in a snapshot. */
	snapshotWanted: boolean;
}

export function newProgress(nextIndex: number, nowMs: number): Progress {
	return {
		matchIndex: 0,
		nextIndex,
		mode: "probe",
		inFlight: new Set(),
		retryAtMs: nowMs,
		failureCount: 0,
		stepBack: 1,
		lastAckSentAtMs: nowMs,
		ackedRound: 0,
		heartbeatDueMs: nowMs,
		heartbeatFailureCount: 0,
		toldCommitIndex: 0,
		tellCommitAtMs: undefined,
	};
}
