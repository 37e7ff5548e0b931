/** What the leader knows about a follower's log and its replies. */
export interface Progress {
	/** Index of the last entry that is known to match between the follower's log and ours. */
	matchIndex: number;
	/** Index of the next entry to send. */
	nextIndex: number;
	/**
	 * `probe`: sends one call at a time, until the follower's log is known to match ours at some entry. `pipeline`: sends
	 * calls without waiting for replies. `snapshot`: the follower needs entries that have been compacted, and is
	 * receiving a snapshot.
	 */
	mode: "probe" | "pipeline" | "snapshot";
	/** IDs of the calls with entries that are still waiting for a reply. */
	readonly inFlight: Set<number>;
	/** After a failure, the follower receives only heartbeats until this time. */
	retryAtMs: number;
	/** Number of failed calls in a row. */
	failureCount: number;
	/** How many entries to step back after the next rejected probe. Doubles each time. */
	stepBack: number;
	/** When the most recent acknowledged call was sent. The follower still accepted this leader at that time. */
	lastAckSentAtMs: number;
	/** The latest round of leadership verification that the follower has acknowledged. */
	ackedRound: number;
	heartbeatDueMs: number;
	heartbeatFailureCount: number;
	/** Highest commit index that was sent to the follower. */
	sentCommitIndex: number;
	/** When to send a newer commit index, even if there are no new entries. */
	sendCommitAtMs: number | undefined;
}

/** A pending request to confirm that this server is still the leader (see `verify.ts`). */
interface Verification {
	readonly token: unknown;
	readonly readIndex: number;
	/** Undefined until the round that verifies this request begins. */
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
	/** Index of this leader's first entry in its term. */
	readonly firstIndex: number;
	readonly sinceMs: number;
	/**
	 * Whether the lease has expired and this server remains the leader only because it was stalled. Another leader may
	 * exist by now.
	 */
	isLeaseOver: boolean;
	verifications: Verification[];
	round: number;
	transfer: Transfer | undefined;
	/** Whether a follower needs entries that are neither in memory nor in a snapshot. */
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
		sentCommitIndex: 0,
		sendCommitAtMs: undefined,
	};
}
