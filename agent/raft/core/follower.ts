import { assert } from "../../../lib/errors.ts";
import { checkCaughtUp } from "./catch-up.ts";
import { endRecovery } from "./recovery.ts";
import {
	appendEntry,
	becomeFollower,
	buildResponse,
	commitThrough,
	hardStateChanged,
	isOnlyVoter,
	type RaftState,
	reply,
	startElectionTimer,
	truncateFrom,
} from "./state.ts";
import type { AppendRequest, Peer, SnapshotMeta, SnapshotRequest } from "./types.ts";

/** Handles AppendEntries (Raft figure 2). `token` identifies the request, and is passed back with the reply. */
export function handleAppendRequest(state: RaftState, request: AppendRequest, token: unknown): void {
	if (!acceptLeader(state, request.term, request.from)) {
		reply(state, token, buildResponse(state, false));
		return;
	}

	// A heartbeat does not depend on the log, so it gets a reply even while the disk is busy.
	if (isHeartbeat(request)) {
		reply(state, token, buildResponse(state, true));
		return;
	}

	if (state.isRecovering || !previousEntryMatches(state, request)) {
		// The logs merely differ, so the leader may immediately retry with earlier entries.
		const noRetryBackoff = true;
		const rejection = buildResponse(state, false, noRetryBackoff);
		// A recovering server reports an empty log, so that the leader sends its snapshot.
		reply(state, token, state.isRecovering ? { ...rejection, lastIndex: 0 } : rejection);
		return;
	}

	const lastNewIndex = request.previous.index + request.entries.length;
	appendNewEntries(state, request);
	checkCaughtUp(state, request);

	const { rules } = state.options;
	commitThrough(state, rules.followerCommitIndex(request.commitIndex, lastNewIndex, state.entries.lastIndex));
	reply(state, token, buildResponse(state, true), lastNewIndex);
}

/**
 * Handles InstallSnapshot (Raft figure 13), except that the data arrives as a separate stream. Replies immediately if
 * the snapshot is not needed.
 */
export function handleSnapshotRequest(state: RaftState, request: SnapshotRequest, token: unknown): void {
	if (!acceptLeader(state, request.term, request.from) || isFromAnotherCluster(state, request.snapshot))
		reply(state, token, buildResponse(state, false));
	else if (needsSnapshot(state, request.snapshot)) state.outputs.push({ kind: "install", token, request });
	else skipSnapshot(state, request.snapshot, token);
}

/**
 * Returns whether the snapshot's last entry conflicts with a committed entry, which means that it comes from another
 * cluster.
 */
function isFromAnotherCluster(state: RaftState, { index, term }: SnapshotMeta): boolean {
	return !state.isRecovering && index <= state.commitIndex && (state.entries.termAt(index) ?? term) !== term;
}

/**
 * Returns false if the snapshot's last entry is already committed or in the log. The log then has everything in the
 * snapshot, and installing it would discard later entries that may be committed (Raft §7). A recovering server needs
 * any snapshot.
 */
export function needsSnapshot(state: RaftState, { index, term }: SnapshotMeta): boolean {
	return state.isRecovering || (index > state.commitIndex && state.entries.termAt(index) !== term);
}

/** Confirms a snapshot without installing it, because the log already has its entries. */
export function skipSnapshot(state: RaftState, { index }: SnapshotMeta, token: unknown): void {
	commitThrough(state, index);
	reply(state, token, buildResponse(state, true), Math.min(index, state.entries.lastIndex));
}

/** Called when the snapshot is durable and the state machine has restored it. */
export function snapshotInstalled(state: RaftState, snapshot: SnapshotMeta): void {
	assert(needsSnapshot(state, snapshot), "a snapshot is installed only if it is ahead");
	state.entries.reset(snapshot);
	state.snapshot = snapshot;
	state.commitIndex = snapshot.index;
	state.configurations = [{ index: snapshot.configurationIndex, configuration: snapshot.configuration }];
	endRecovery(state);
}

/** Returns true if the sender is the leader of the current or a later term, and records it as the leader. */
function acceptLeader(state: RaftState, term: number, from: Peer): boolean {
	// If this server is the only voter, the sender leads either another cluster or this cluster as it was before a
	// `peers.json` recovery. Following it would lose confirmed writes.
	if (term < state.term || isOnlyVoter(state)) return false;

	// A leader gets its own request if it has replaced a voter at the same address, and that voter is still listed.
	const { self } = state.options;
	if (from.id === self.id && from.address === self.address) return false;

	assert(
		!(state.role === "leader" && term === state.term),
		() => `two leaders in term ${term} (Raft §5.2, election safety)`,
	);
	if (term > state.term || state.role !== "follower") becomeFollower(state, term);
	assert(
		state.leader === undefined || state.leader.id === from.id,
		`two leaders in term ${term} (Raft §5.2, election safety)`,
	);

	if (state.votedFor === state.options.self.id) {
		// This server lost the election, so replace its vote for itself. With two voters, a vote for itself is taken as
		// proof that no other server has led since (see `election.ts`), which is no longer true.
		state.votedFor = from.id;
		hardStateChanged(state);
	}

	state.leader = from;
	state.lastContactMs = state.nowMs;
	startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	return true;
}

export function isHeartbeat({ previous, entries, commitIndex }: AppendRequest): boolean {
	return previous.index === 0 && entries.length === 0 && commitIndex === 0;
}

/**
 * Returns true if the logs match just before the new entries (the consistency check in Raft §5.3). Committed entries
 * that are no longer in memory are assumed to match, because every later leader has them. Those still in memory are
 * compared, to detect a leader from another cluster.
 */
function previousEntryMatches(state: RaftState, { previous }: AppendRequest): boolean {
	const term = state.entries.termAt(previous.index);
	return term === undefined ? previous.index <= state.commitIndex : term === previous.term;
}

/**
 * Appends the request's entries to the log. Existing entries are removed only if they conflict with the leader's,
 * because a delayed call must not shorten the log (§5.3; figure 2: "if an existing entry conflicts").
 */
function appendNewEntries(state: RaftState, { entries }: AppendRequest): void {
	for (const entry of entries) {
		if (entry.index <= state.commitIndex) continue;
		const existingTerm = state.entries.termAt(entry.index);
		if (existingTerm === entry.term) continue;
		if (existingTerm !== undefined) truncateFrom(state, entry.index);
		appendEntry(state, entry);
	}
}
