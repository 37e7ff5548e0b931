/** What the leader knows about a follower's log and its replies. */
export interface Progress {
	/** Index of the last entry that is known to match between the follower's log and ours. */
	matchIndex: number;
	/** Index of the next entry to send. */
	nextIndex: number;
	/**
	 * How entries are sent.
	 * - `probe`: one call at a time, until the follower's log is known to match ours at some entry
	 * - `pipeline`: several calls without waiting for replies
	 * - `snapshot`: not at all, because the follower needs compacted entries and is receiving a snapshot
	 */
	mode: "probe" | "pipeline" | "snapshot";
	/** Whether the follower rejects all entries until it has received a snapshot (`recovery.ts`). */
	needsSnapshot: boolean;
	/** IDs of the calls with entries that are still waiting for a reply. */
	readonly inFlight: Set<number>;
	/** After a failure, the follower receives only heartbeats until this time. */
	retryAtMs: number;
	/** Number of failed calls in a row. */
	failureCount: number;
	/** How many entries to move `nextIndex` back after the next rejected probe. Doubles with each rejection. */
	stepBack: number;
	/** When the most recent acknowledged call was sent. The follower still accepted this leader at that time or later. */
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
	/** The caller's value that identifies the request. It is passed back with the result. */
	readonly token: unknown;
	/** The read is current once everything through this index is applied. */
	readonly readIndex: number;
	/** Undefined until the round that verifies this request begins. */
	round: number | undefined;
}

/** A leadership transfer that is in progress (see `transfer.ts`). */
export interface Transfer {
	readonly token: unknown;
	readonly target: string;
	/** When the transfer fails if the target has not taken over. */
	readonly dueMs: number;
	/** Whether the target has been sent the `timeout-now` request, which makes it start an election. */
	timeoutNowSent: boolean;
}

export interface LeaderState {
	readonly progress: Map<string, Progress>;
	/** Index of this leader's first entry in its term. */
	readonly firstIndex: number;
	readonly sinceMs: number;
	/**
	 * Whether the lease has expired, which means that no quorum has replied for `leaderLeaseTimeoutMs`. The server
	 * normally steps down then, but waits longer if its own process was stalled. Another leader may exist by now.
	 */
	isLeaseOver: boolean;
	verifications: Verification[];
	/** The current round of leadership verification. A round is one set of heartbeats that confirms the leadership. */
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
		needsSnapshot: false,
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
