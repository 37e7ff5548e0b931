import { findServer, isVoter } from "./configuration.ts";
import { becomeLeader } from "./leader.ts";
import { isMajority } from "./rules.ts";
import {
	activeConfiguration,
	becomeFollower,
	type CallContext,
	hardStateChanged,
	isOnlyVoter,
	leaveRole,
	otherServers,
	type RaftState,
	reply,
	response,
	send,
	startElectionTimer,
	voterCount,
} from "./state.ts";
import type { Position, PreVoteRequest, Response, VoteRequest } from "./types.ts";

/** Handles the expiry of a follower's or candidate's election timer. */
export function handleElectionTimeout(state: RaftState): void {
	if (canCampaign(state)) startPreVote(state);
	else {
		// This may also be a new server that has no configuration yet. It waits until a leader adds it.
		state.leader = undefined;
		startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	}
}

/**
 * Returns true if this server is a voter, or was one before changes that may not be committed yet. For example, in a
 * cluster of two voters the leader may demote itself and lose contact before the other voter has stored that change.
 * The other voter cannot win, because its log is shorter, so this server must lead until the change is committed
 * (thesis §4.2.2).
 */
function canCampaign({ configurations, options }: RaftState): boolean {
	return configurations.some(({ configuration }) => isVoter(configuration, options.self.id));
}

/**
 * Asks the other voters whether they would vote for this server (thesis §9.6). Without this, a server returning from a
 * partition would disrupt the cluster with its higher term.
 */
function startPreVote(state: RaftState): void {
	const { self, timings } = state.options;
	if (state.role !== "pre-candidate") leaveRole(state);
	state.role = "pre-candidate";
	state.leader = undefined;
	// Retry soon, because a pre-vote does not affect the cluster, and other servers may have lost their leader in the
	// meantime.
	startElectionTimer(state, timings.electionTimeoutMs / 4);

	countVote(state, self.id, state.isCatchingUp);
	// A sole voter already has a quorum.
	if (state.role !== "pre-candidate") return;

	const request: PreVoteRequest = { kind: "pre-vote", term: state.term + 1, from: self, last: state.entries.last };
	for (const server of otherServers(state))
		if (server.voter) send(state, server, request, { timeoutMs: timings.electionTimeoutMs });
}

/**
 * Starts an election (Raft §5.2). The server's own vote counts, and the requests are sent, only once that vote is
 * durable (`hardStateStored`).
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
 * Counts a vote or pre-vote. Only votes from voters count, and that also applies to this server's own vote (thesis
 * §4.2.2).
 */
function countVote(state: RaftState, id: string, isCatchingUp: boolean, askedId = id): void {
	const configuration = activeConfiguration(state);
	if (isVoter(configuration, id)) (isCatchingUp ? state.votesCatchingUp : state.votes).add(id);
	else if (isVoter(configuration, askedId)) state.votesInPlace.add(askedId);
	else return;

	if (!isMajority(state.votes.size, voterCount(state)) && !isUnanimous(state)) return;
	if (state.role === "pre-candidate") startElection(state, false);
	else becomeLeader(state);
}

/**
 * Returns true if every voter has granted its vote, counting servers that may have lost their data. Such a server
 * either replies from a voter's address with a different ID, or has kept its ID and is catching up. It may lack entries
 * that the voter once confirmed, so its vote counts only if all other voters agree. That rules out newer entries on a
 * server that is merely offline.
 */
function isUnanimous(state: RaftState): boolean {
	const { votes, votesInPlace, votesCatchingUp } = state;
	const count = voterCount(state);

	// With two voters, the other one may have become the leader, removed this server and continued with new servers.
	if (count <= 2 && (votesInPlace.size > 0 || !hasNoSuccessor(state))) return false;
	// The part of the log received so far may end with an outdated configuration.
	if (state.isCatchingUp && votes.size === 0) return false;
	// A voter that has moved to another voter's address can be in two of the sets.
	return new Set([...votes, ...votesInPlace, ...votesCatchingUp]).size === count;
}

/**
 * In a cluster of two voters, returns true if the other one cannot have been the leader after this server, because it
 * would have needed this server's vote.
 */
function hasNoSuccessor({ votes, votedFor, term, options: { self } }: RaftState): boolean {
	// A new cluster has term 1 until its first election.
	return votes.has(self.id) && (votedFor === self.id || term === 1);
}

function voteResponse(state: RaftState, granted: boolean): Response {
	return { ...response(state, granted), ...(state.isCatchingUp ? { isCatchingUp: true } : {}) };
}

/** Handles RequestVote (Raft figure 2). Checks the reasons for rejecting it in the same order as Consul. */
export function handleVoteRequest(state: RaftState, request: VoteRequest, token: unknown): void {
	const granted = tryGrantVote(state, request);
	if (granted) startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	reply(state, token, voteResponse(state, granted));
}

function tryGrantVote(state: RaftState, { from, term, last, leadershipTransfer }: VoteRequest): boolean {
	if (!mayRequestVote(state, from.id, last) || (hasLiveLeader(state, from.id) && !leadershipTransfer)) return false;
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
	const result = voteResponse(state, granted);
	reply(state, token, { ...result, term: granted ? Math.max(term, state.term) : state.term });
}

/**
 * Returns false if the candidate was removed from the cluster, so that it cannot disrupt the others (thesis §4.2.3). A
 * server without a configuration cannot know this, so it considers any candidate. A candidate whose log is ahead of
 * ours is considered too: the entries that we lack may have added it, and it may need our vote for a quorum (§4.1).
 * Consul rejects the candidate in this case, which can leave the cluster permanently without a leader.
 */
function mayRequestVote(state: RaftState, id: string, last: Position): boolean {
	const configuration = activeConfiguration(state);
	return configuration.servers.length === 0 || findServer(configuration, id) !== undefined || isAhead(state, last);
}

function mayLead(state: RaftState, id: string, last: Position): boolean {
	const configuration = activeConfiguration(state);
	return configuration.servers.length === 0 || isVoter(configuration, id) || isAhead(state, last);
}

/**
 * Returns true if a log that ends at this position is ahead of ours. Always false on a sole voter, because such a log
 * could only come from another cluster.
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
