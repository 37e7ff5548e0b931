import { backoffMs } from "../../../lib/async/backoff.ts";
import { assert } from "../../../lib/errors.ts";
import { endCatchUp } from "./catch-up.ts";
import { isVoter, voters } from "./configuration.ts";
import { isHeartbeat } from "./follower.ts";
import { newProgress, type Progress } from "./leader-state.ts";
import { endRecovery } from "./recovery.ts";
import { dropInFlight, handleSnapshotReply, replicateTo, sendHeartbeatIfDue } from "./replication.ts";
import { majorityValue } from "./rules.ts";
import {
	activeConfiguration,
	appendEntry,
	becomeFollower,
	type CallContext,
	commitThrough,
	leaveRole,
	otherServers,
	type RaftState,
} from "./state.ts";
import { transferStep } from "./transfer.ts";
import type { AppendRequest, Entry, EntryType, Response } from "./types.ts";
import { verificationStep } from "./verify.ts";

const noData = new Uint8Array();

/**
 * Makes this server the leader. It sends heartbeats immediately and appends an entry of its own term (Raft §5.2 and
 * §8).
 */
export function becomeLeader(state: RaftState): void {
	leaveRole(state);
	endCatchUp(state);

	state.role = "leader";
	state.leader = state.options.self;
	state.leading = {
		progress: new Map(),
		firstIndex: state.entries.lastIndex + 1,
		sinceMs: state.nowMs,
		isLeaseOver: false,
		verifications: [],
		round: 0,
		transfer: undefined,
		snapshotWanted: false,
	};
	endRecovery(state);

	syncProgressRecords(state, state.entries.lastIndex + 1);
	appendAsLeader(state, { type: "no-op", data: noData });
}

/** Appends an entry to the leader's log and returns its index. */
export function appendAsLeader(
	state: RaftState,
	content: { readonly type: EntryType; readonly data: Uint8Array } & Partial<Pick<Entry, "configuration">>,
): number {
	const index = state.entries.lastIndex + 1;
	const { type, data, configuration } = content;
	const entry = { index, term: state.term, type, data };
	appendEntry(state, configuration === undefined ? entry : { ...entry, configuration });
	if (configuration !== undefined) syncProgressRecords(state, index);
	return index;
}

/** Adds and removes `Progress` records so that there is exactly one for every other server in the configuration. */
function syncProgressRecords(state: RaftState, nextIndex: number): void {
	const progress = requireProgress(state);
	const others = otherServers(state);
	for (const { id } of others) if (!progress.has(id)) progress.set(id, newProgress(nextIndex, state.nowMs));
	for (const id of progress.keys()) if (!others.some((server) => server.id === id)) progress.delete(id);
}

/** Sends everything that is due to the followers. Called whenever something may have changed. */
export function leaderStep(state: RaftState): void {
	verificationStep(state);
	transferStep(state);
	for (const server of otherServers(state)) {
		const progress = requireProgress(state).get(server.id);
		assert(progress !== undefined, "every server in the configuration has a progress record");
		replicateTo(state, server, progress);
		sendHeartbeatIfDue(state, server, progress);
	}
}

/**
 * Returns the latest time at which a quorum is known to have accepted this leader, based on when the acknowledged calls
 * were sent.
 */
function lastQuorumContactAtMs(state: RaftState): number {
	const progress = requireProgress(state);
	if (progress.size === 0) return state.nowMs;

	const { id: self } = state.options.self;
	return majorityValue(
		voters(activeConfiguration(state)).map(({ id }) =>
			id === self ? state.nowMs : (progress.get(id)?.lastAckSentAtMs ?? 0),
		),
	);
}

/**
 * Returns when the lease ends. The lease is the time after the last contact with a quorum during which this server
 * assumes that it is still the leader.
 */
function leaseEndsAtMs(state: RaftState): number {
	return lastQuorumContactAtMs(state) + state.options.timings.leaderLeaseTimeoutMs;
}

/**
 * Returns when a leader without a quorum steps down, which is normally at the end of its lease (`endMs`). A leader
 * whose own process was stalled could neither call its followers nor read their replies, and an election would only add
 * to the load. It therefore gets two more lease periods after the stall, but at most six after `endMs`.
 */
function stepDownAtMs(state: RaftState, endMs: number): number {
	const { leaderLeaseTimeoutMs: leaseMs } = state.options.timings;
	return Math.max(endMs, Math.min(state.stalledAtMs + 2 * leaseMs, endMs + 6 * leaseMs));
}

/** Returns when `checkLease` has to be called next. */
export function leaseDueMs(state: RaftState): number {
	const endMs = leaseEndsAtMs(state);
	return (state.nowMs > endMs ? stepDownAtMs(state, endMs) : endMs) + 1;
}

/** Makes a leader step down if it cannot reach a quorum, so that clients look for another leader (thesis §6.2). */
export function checkLease(state: RaftState): void {
	const endMs = leaseEndsAtMs(state);
	if (state.leading !== undefined) state.leading.isLeaseOver = state.nowMs > endMs;
	if (state.nowMs > stepDownAtMs(state, endMs)) becomeFollower(state, state.term);
}

/** Commits the entries that a quorum has stored (Raft §5.3 and §5.4.2). */
export function advanceCommit(state: RaftState): void {
	const progress = requireProgress(state);
	const { self, rules, timings } = state.options;

	// The highest index that a quorum has stored.
	const index = majorityValue(
		voters(activeConfiguration(state)).map(({ id }) =>
			id === self.id ? state.entries.durableIndex : (progress.get(id)?.matchIndex ?? 0),
		),
	);
	const term = state.entries.termAt(index);
	if (index <= state.commitIndex || term === undefined || !rules.commitsByCounting(term, state.term)) return;

	commitThrough(state, index);
	for (const follower of progress.values()) follower.sendCommitAtMs ??= state.nowMs + timings.commitTimeoutMs;

	// A leader that is not in the new configuration steps down when that configuration is committed (§6).
	const configurationCommitted = state.configurations.length === 1;
	if (configurationCommitted && !isVoter(activeConfiguration(state), self.id)) becomeFollower(state, state.term);
}

/** Handles a follower's reply to an append or snapshot request. */
export function handleReplicationReply(state: RaftState, context: CallContext, response: Response): void {
	if (response.term > state.term) {
		becomeFollower(state, response.term);
		return;
	}

	const { request, to } = context.call;
	const { from = to.id } = response;
	if (from !== to.id && isVoter(activeConfiguration(state), from)) {
		// A different voter now runs at this address. Treat the call as failed, so that one server is not counted as two
		// voters.
		handleFailedCall(state, context);
		return;
	}

	const progress = requireProgress(state).get(to.id);
	if (progress === undefined) return;
	if (state.leading?.isLeaseOver === true && request.kind === "append" && response.lastIndex < progress.matchIndex) {
		// The follower has fewer entries than it once confirmed, so it has lost its data. It may have forgotten that it
		// elected another leader while this server was stalled, so its reply must not renew the lease.
		handleFailedCall(state, context);
		return;
	}

	progress.lastAckSentAtMs = Math.max(progress.lastAckSentAtMs, context.sentAtMs);
	progress.ackedRound = Math.max(progress.ackedRound, context.round);
	if (request.kind === "append") handleAppendReply(state, progress, context, request, response);
	else if (request.kind === "snapshot") handleSnapshotReply(state, progress, request, response.success);
	if (state.leading !== undefined) advanceCommit(state);
}

function handleAppendReply(
	state: RaftState,
	progress: Progress,
	context: CallContext,
	request: AppendRequest,
	response: Response,
): void {
	if (isHeartbeat(request)) {
		markReachable(state, progress);
		return;
	}

	progress.inFlight.delete(context.call.id);
	if (!response.success) {
		handleRejection(state, progress, request, response);
		return;
	}

	const lastMatchingIndex = request.previous.index + request.entries.length;
	progress.matchIndex = Math.max(progress.matchIndex, lastMatchingIndex);
	progress.nextIndex = Math.max(progress.nextIndex, lastMatchingIndex + 1);
	progress.failureCount = 0;
	progress.stepBack = 1;
	if (progress.mode === "probe") progress.mode = "pipeline";
}

/**
 * Handles a successful heartbeat. If earlier heartbeats failed, the follower has just become reachable again. The calls
 * in flight have then most likely been lost, so replication restarts without waiting for them to time out.
 */
function markReachable(state: RaftState, progress: Progress): void {
	if (progress.heartbeatFailureCount === 0) return;
	progress.heartbeatFailureCount = 0;
	progress.failureCount = 0;
	progress.retryAtMs = state.nowMs;
	if (progress.mode !== "snapshot") dropInFlight(state, progress);
}

/**
 * Handles a rejection, which means that the logs differ just before the entries that were sent. The next call starts
 * earlier (Raft §5.3), and no later than just after the follower's last entry. The reply does not say how far back the
 * logs differ, so the distance doubles with each rejection.
 */
function handleRejection(state: RaftState, progress: Progress, request: AppendRequest, response: Response): void {
	dropInFlight(state, progress);
	// A follower that has fewer entries than it once confirmed has lost its data.
	if (response.lastIndex < progress.matchIndex) progress.matchIndex = 0;
	// Every log matches at index 0, so this follower is recovering, and accepts only a snapshot.
	if (request.previous.index === 0 && response.noRetryBackoff) progress.needsSnapshot = true;

	const rejectedIndex = request.previous.index + 1;
	const earlierIndex = Math.min(rejectedIndex - progress.stepBack, response.lastIndex + 1);
	progress.nextIndex = Math.max(earlierIndex, progress.matchIndex + 1);
	progress.stepBack *= 2;
	// Wait before retrying, unless the follower allows an immediate retry and the next call starts at a different index.
	if (!response.noRetryBackoff || progress.nextIndex === rejectedIndex) backOff(state, progress);
}

/** Handles a call that got no reply. The follower may still have received it. */
export function handleFailedCall(state: RaftState, { call }: CallContext): void {
	const leading = state.leading;
	const progress = leading?.progress.get(call.to.id);
	if (leading === undefined || progress === undefined) return;

	if (call.request.kind === "timeout-now") {
		// Let `transferStep` send the request again.
		if (leading.transfer?.target === call.to.id) leading.transfer.timeoutNowSent = false;
		return;
	}
	if (call.request.kind === "append" && isHeartbeat(call.request)) {
		progress.heartbeatFailureCount++;
		return;
	}

	if (call.request.kind === "snapshot") progress.mode = "probe";
	dropInFlight(state, progress);
	backOff(state, progress);
}

const retryDelay = { firstMs: 10, maxMs: 1_000 };

function backOff(state: RaftState, progress: Progress): void {
	progress.retryAtMs = state.nowMs + backoffMs(retryDelay, progress.failureCount + 1);
	progress.failureCount = Math.min(progress.failureCount + 1, 10);
}

function requireProgress(state: RaftState): Map<string, Progress> {
	assert(state.leading !== undefined, "only a leader tracks the progress of followers");
	return state.leading.progress;
}
