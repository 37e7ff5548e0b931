import { assert } from "../../../lib/errors.ts";
import type { Progress } from "./leader-state.ts";
import { type RaftState, send } from "./state.ts";
import type { AppendRequest, Peer, SnapshotRequest } from "./types.ts";

/**
 * Sends the follower its missing entries and any new commit index. Stops when the limit for calls in flight is reached,
 * which is one call while probing. Sends a snapshot instead if the entries have been compacted.
 */
export function replicateTo(state: RaftState, to: Peer, progress: Progress): void {
	const { limits } = state.options;
	const inFlightMax = () => (progress.mode === "probe" ? 1 : limits.inFlightMax);
	while (
		progress.mode !== "snapshot" &&
		state.nowMs >= progress.retryAtMs &&
		progress.inFlight.size < inFlightMax() &&
		(progress.nextIndex <= state.entries.lastIndex || isCommitUpdateDue(state, progress))
	) {
		if (!progress.needsSnapshot && sendAppend(state, to, progress)) continue;
		if (!sendSnapshot(state, to, progress)) return;
	}
}

function isCommitUpdateDue(state: RaftState, { sentCommitIndex, sendCommitAtMs }: Progress): boolean {
	return sentCommitIndex < state.commitIndex && sendCommitAtMs !== undefined && sendCommitAtMs <= state.nowMs;
}

/** Sends the next entries. Returns false if the follower needs entries that have been compacted. */
function sendAppend(state: RaftState, to: Peer, progress: Progress): boolean {
	const { limits, timings, self } = state.options;
	const previousIndex = progress.nextIndex - 1;
	const previousTerm = state.entries.termAt(previousIndex);
	if (previousTerm === undefined || previousIndex < state.entries.compactedIndex) return false;

	const entries = state.entries.slice(progress.nextIndex, limits.appendEntriesMax, limits.appendBytesMax);
	const { commitIndex } = state;
	const request: AppendRequest = {
		kind: "append",
		term: state.term,
		from: self,
		previous: { index: previousIndex, term: previousTerm },
		entries,
		commitIndex,
	};
	progress.inFlight.add(
		send(state, to, request, { timeoutMs: timings.callTimeoutMs, round: state.leading?.round ?? 0 }),
	);

	progress.sentCommitIndex = Math.max(progress.sentCommitIndex, commitIndex);
	progress.sendCommitAtMs = undefined;
	// In pipeline mode, assume that the call will succeed, so that the next one can be sent without waiting for the
	// reply.
	if (progress.mode === "pipeline") progress.nextIndex += entries.length;
	return true;
}

/**
 * Sends a snapshot to a follower that needs entries which are no longer in the log (Raft §7). Returns false if no
 * snapshot has them and a new one must be taken first. This happens after a leader without followers has removed
 * entries early (`forgetApplied`).
 */
function sendSnapshot(state: RaftState, to: Peer, progress: Progress): boolean {
	const { snapshot, leading } = state;
	const { timings, self } = state.options;
	if (snapshot === undefined || snapshot.index < state.entries.compactedIndex) {
		assert(leading !== undefined, "only a leader sends snapshots");
		leading.snapshotWanted = true;
		return false;
	}

	dropInFlight(state, progress);
	progress.mode = "snapshot";
	const request: SnapshotRequest = { kind: "snapshot", term: state.term, from: self, snapshot };
	send(state, to, request, { timeoutMs: timings.callTimeoutMs, round: leading?.round ?? 0 });
	return true;
}

export function handleSnapshotReply(
	state: RaftState,
	progress: Progress,
	request: SnapshotRequest,
	success: boolean,
): void {
	progress.mode = "probe";
	if (!success) {
		progress.retryAtMs = state.nowMs + state.options.timings.heartbeatTimeoutMs;
		return;
	}

	progress.needsSnapshot = false;
	progress.failureCount = 0;
	progress.stepBack = 1;
	progress.matchIndex = Math.max(progress.matchIndex, request.snapshot.index);
	progress.nextIndex = progress.matchIndex + 1;
}

/** Sends a heartbeat if one is due (Raft §5.2). The interval is random, between a tenth and a fifth of the timeout. */
export function sendHeartbeatIfDue(state: RaftState, to: Peer, progress: Progress): void {
	if (state.nowMs < progress.heartbeatDueMs) return;
	const { timings, random, self } = state.options;
	progress.heartbeatDueMs = state.nowMs + (timings.heartbeatTimeoutMs / 10) * (1 + random.next());

	const request: AppendRequest = {
		kind: "append",
		term: state.term,
		from: self,
		previous: { index: 0, term: 0 },
		entries: [],
		commitIndex: 0,
	};
	send(state, to, request, { timeoutMs: timings.electionTimeoutMs, round: state.leading?.round ?? 0 });
}

/**
 * Abandons the calls in flight and falls back to one call at a time (`probe` mode), starting after the last entry that
 * is known to have arrived. A snapshot that is being sent is not affected.
 */
export function dropInFlight(state: RaftState, progress: Progress): void {
	for (const id of progress.inFlight) state.calls.delete(id);
	progress.inFlight.clear();
	if (progress.mode === "pipeline") progress.nextIndex = progress.matchIndex + 1;
	if (progress.mode !== "snapshot") progress.mode = "probe";
	// One of the abandoned calls may have carried a new commit index, so it must be sent again.
	progress.sentCommitIndex = 0;
	progress.sendCommitAtMs ??= state.nowMs + state.options.timings.commitTimeoutMs;
}
