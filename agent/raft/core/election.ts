import { findServer, isVoter } from "./configuration.ts";
import { becomeLeader } from "./leader.ts";
import { isMajority } from "./rules.ts";
import {
	activeConfiguration,
	becomeFollower,
	buildResponse,
	type CallContext,
	hardStateChanged,
	isOnlyVoter,
	leaveRole,
	otherServers,
	type RaftState,
	reply,
	send,
	startElectionTimer,
	voterCount,
} from "./state.ts";
import type { Position, PreVoteRequest, Response, VoteRequest } from "./types.ts";

/** Handles the expiry of a follower's or candidate's election timer. */
export function handleElectionTimeout(state: RaftState): void {
	if (canCampaign(state)) startPreVote(state);
	else {
		// This server is not a voter, or is new and has no configuration yet. It waits until a leader makes it a voter.
		state.leader = undefined;
		startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	}
}

/**
 * Returns true if this server is a voter, or was one before changes that may not be committed yet. For example, in a
 * cluster of two voters the leader may demote itself and lose contact before the other voter has stored that change.
 * The other voter cannot win, because its log is shorter, so this server must lead until the change is committed
 * (§4.2.2 of Ongaro's Raft thesis).
 */
function canCampaign({ configurations, options }: RaftState): boolean {
	return configurations.some(({ configuration }) => isVoter(configuration, options.self.id));
}

/**
 * Asks the other voters whether they would vote for this server, without increasing the term (thesis §9.6). Without
 * this step, a server returning from a partition would disrupt the cluster with its higher term.
 */
function startPreVote(state: RaftState): void {
	const { self, timings } = state.options;
	if (state.role !== "pre-candidate") leaveRole(state);
	state.role = "pre-candidate";
	state.leader = undefined;
	// Use a short timeout for the next attempt. A pre-vote does not disturb the cluster, and servers that reject it
	// because they still have a leader may lose that leader soon.
	startElectionTimer(state, timings.electionTimeoutMs / 4);

	countVote(state, self.id, state.isCatchingUp);
	// If this server is the only voter, its own vote was a quorum, and the real election has already started.
	if (state.role !== "pre-candidate") return;

	const request: PreVoteRequest = { kind: "pre-vote", term: state.term + 1, from: self, last: state.entries.last };
	for (const server of otherServers(state))
		if (server.voter) send(state, server, request, { timeoutMs: timings.electionTimeoutMs });
}

/**
 * Starts an election (Raft §5.2). The server votes for itself, but that vote counts, and the requests are sent, only
 * once it is durable (see `hardStateStored`). `leadershipTransfer` is true if the current leader requested the
 * election.
 */
export function startElection(state: RaftState, leadershipTransfer: boolean): void {
	const { self, timings } = state.options;
	leaveRole(state);
	state.role = "candidate";
	state.leader = undefined;
	state.term++;
	state.votedFor = self.id;
	hardStateChanged(state);

	startElectionTimer(state, timings.electionTimeoutMs);
	const request: VoteRequest = {
		kind: "vote",
		term: state.term,
		from: self,
		last: state.entries.last,
		leadershipTransfer,
	};
	for (const server of otherServers(state))
		if (server.voter) send(state, server, request, { timeoutMs: timings.electionTimeoutMs, afterStore: true });
}

/** Called when the term and vote are durable. From now on, a candidate's vote for itself counts. */
export function hardStateStored(state: RaftState): void {
	if (state.role === "candidate" && state.votedFor === state.options.self.id)
		countVote(state, state.options.self.id, state.isCatchingUp);
}

export function handleVoteReply(state: RaftState, { call }: CallContext, voteReply: Response): void {
	const { term, success, from = call.to.id, isCatchingUp = false } = voteReply;
	const expectedRole = call.request.kind === "vote" ? "candidate" : "pre-candidate";
	if (!success && term > state.term) becomeFollower(state, term);
	else if (success && state.role === expectedRole) countVote(state, from, isCatchingUp, call.to.id);
}

/**
 * Counts a vote or pre-vote, and moves on to the election or to leadership once there are enough. `id` is the server
 * that granted it. `targetId` is the server that the request was sent to; it differs if another server now runs at that
 * address. Only votes from voters count, and that also applies to this server's own vote (thesis §4.2.2).
 */
function countVote(state: RaftState, id: string, isCatchingUp: boolean, targetId = id): void {
	const configuration = activeConfiguration(state);
	if (isVoter(configuration, id)) {
		const votes = isCatchingUp ? state.votesCatchingUp : state.votes;
		votes.add(id);
	} else if (isVoter(configuration, targetId)) {
		state.votesByReplacements.add(targetId);
	} else {
		return;
	}

	if (!hasWon(state)) return;

	const isLeadershipTransfer = false;
	if (state.role === "pre-candidate") startElection(state, isLeadershipTransfer);
	else becomeLeader(state);
}

/** Returns true if the votes so far are enough. A recovering server needs all of them (`recovery.ts`). */
function hasWon(state: RaftState): boolean {
	if (state.isRecovering) return haveAllVoted(state);
	return isMajority(state.votes.size, voterCount(state)) || isUnanimous(state);
}

function haveAllVoted(state: RaftState): boolean {
	// Count distinct IDs, because a voter that has moved to another voter's address can be in two of the sets.
	return new Set([...state.votes, ...state.votesByReplacements, ...state.votesCatchingUp]).size === voterCount(state);
}

/**
 * Returns true if every voter has granted its vote, counting servers that may have lost their data. Such a server
 * either replies from a voter's address with a different ID, or has kept its ID and is catching up. It may be missing
 * entries that it once confirmed, so its vote counts only if all other voters agree. Otherwise, a candidate could win
 * while the only server that still has those entries is offline.
 */
function isUnanimous(state: RaftState): boolean {
	const { votes, votesByReplacements } = state;
	const count = voterCount(state);

	// With two voters, the other one may have become the leader, removed this server and continued with new servers
	// before it lost its data. This server would then lead a second cluster, so it must be able to rule that out.
	if (count <= 2 && (votesByReplacements.size > 0 || !isOtherLeaderRuledOut(state))) return false;

	// A server that is catching up may have received only an outdated configuration so far, so it needs the vote of at
	// least one server that still has its data.
	if (state.isCatchingUp && votes.size === 0) return false;

	return haveAllVoted(state);
}

/**
 * For a cluster of two voters, returns true if the other voter cannot have become the leader after this server. It
 * would have needed this server's vote, but this server still has its data and last voted for itself.
 */
function isOtherLeaderRuledOut({ votes, votedFor, term, options: { self } }: RaftState): boolean {
	// A new cluster stays in term 1 until its first election, so in that term there has never been a leader.
	return votes.has(self.id) && (votedFor === self.id || term === 1);
}

function buildVoteResponse(state: RaftState, granted: boolean): Response {
	// Two voters must agree anyway, and `isUnanimous` would treat a recovering one as having lost its data.
	const needsAllVoters = state.isCatchingUp || (state.isRecovering && voterCount(state) > 2);
	return { ...buildResponse(state, granted), ...(needsAllVoters ? { isCatchingUp: true } : {}) };
}

/** Handles RequestVote (Raft figure 2). Checks the reasons for rejecting it in the same order as Consul. */
export function handleVoteRequest(state: RaftState, request: VoteRequest, token: unknown): void {
	const granted = tryGrantVote(state, request);
	if (granted) startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	reply(state, token, buildVoteResponse(state, granted));
}

function tryGrantVote(state: RaftState, { from, term, last, leadershipTransfer }: VoteRequest): boolean {
	if (!mayRequestVote(state, from.id, last)) return false;
	if (hasLiveLeader(state, from.id) && !leadershipTransfer) return false;
	if (term < state.term) return false;
	if (term > state.term) becomeFollower(state, term);
	if (!mayLead(state, from.id, last)) return false;

	// A server votes once per term (§5.2), and never for a candidate whose log may lack committed entries (§5.4.1).
	if (state.votedFor !== undefined && state.votedFor !== from.id) return false;
	if (!state.options.rules.upToDate(last, state.entries.last)) return false;

	if (state.votedFor === undefined) {
		state.votedFor = from.id;
		hardStateChanged(state);
	}
	return true;
}

/** Handles a pre-vote request with the same checks as for a vote, but stores nothing and sets no timer. */
export function handlePreVoteRequest(state: RaftState, request: PreVoteRequest, token: unknown): void {
	const { from, term, last } = request;
	const granted =
		mayRequestVote(state, from.id, last) &&
		!hasLiveLeader(state, from.id) &&
		term >= state.term &&
		mayLead(state, from.id, last) &&
		state.options.rules.upToDate(last, state.entries.last);

	// As in Consul, a granted pre-vote echoes the candidate's term, but this server does not adopt that term.
	const result = buildVoteResponse(state, granted);
	reply(state, token, { ...result, term: granted ? Math.max(term, state.term) : state.term });
}

/**
 * Returns false if the candidate is not in this server's configuration, so that a removed server cannot disrupt the
 * others (thesis §4.2.3). There are two exceptions. A server without a configuration cannot know the members, so it
 * considers any candidate. A candidate whose log is ahead of ours is considered too, because the entries that we are
 * missing may have added it, and it may need our vote for a quorum (§4.1). Consul rejects the candidate in the second
 * case, which can leave the cluster permanently without a leader.
 */
function mayRequestVote(state: RaftState, id: string, last: Position): boolean {
	const configuration = activeConfiguration(state);
	return configuration.servers.length === 0 || findServer(configuration, id) !== undefined || isAhead(state, last);
}

/** Like `mayRequestVote`, with the same exceptions, but the candidate must be a voter and not just a member. */
function mayLead(state: RaftState, id: string, last: Position): boolean {
	const configuration = activeConfiguration(state);
	return configuration.servers.length === 0 || isVoter(configuration, id) || isAhead(state, last);
}

/**
 * Returns true if a log that ends at this position is ahead of ours. Always false if this server is the only voter: no
 * other server of this cluster can then have newer entries, so the log must belong to another cluster.
 */
function isAhead(state: RaftState, { index, term }: Position): boolean {
	const { last } = state.entries;
	return !isOnlyVoter(state) && (term > last.term || (term === last.term && index > last.index));
}

/**
 * Returns true if this server is the leader, or has heard from a leader other than the candidate within the heartbeat
 * timeout. That is the shortest time after which a follower gives up on its leader (thesis §4.2.3).
 */
function hasLiveLeader(state: RaftState, candidate: string): boolean {
	if (state.leading !== undefined) return true;
	if (state.leader === undefined || state.leader.id === candidate) return false;
	return state.nowMs - (state.lastContactMs ?? 0) < state.options.timings.heartbeatTimeoutMs;
}
