import { isVoter, serverOf } from "./configuration.ts";
import { becomeLeader } from "./leader.ts";
import { isMajority } from "./rules.ts";
import {
	becomeFollower,
	type CallContext,
	configurationOf,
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

/** Handles the end of a follower's or candidate's election timer. */
export function electionTimeout(state: RaftState): void {
	if (mayBeNeeded(state)) startPreVote(state);
	else {
		// This may also be a new server that has no configuration yet. It waits until a leader adds it.
		state.leader = undefined;
		startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	}
}

/**
 * Returns true if this server is a voter, or was one before changes that may not be committed yet. For example, the leader of two voters demotes
 * itself and loses contact before the other one has stored this. The other one cannot win, because its log is shorter, so this server must lead
 * until the change is committed (thesis §4.2.2).
 */
function mayBeNeeded({ configurations, options }: RaftState): boolean {
	return configurations.some(({ configuration }) => isVoter(configuration, options.self.id));
}

/**
 * Asks the other voters whether they would vote for this server (thesis §9.6). Without this, a server that was cut off would disturb the
 * cluster with its higher term when it comes back.
 */
function startPreVote(state: RaftState): void {
	const { self, timings } = state.options;
	if (state.role !== "pre-candidate") leaveRole(state);
	state.role = "pre-candidate";
	state.leader = undefined;
	// Ask again soon, because asking has no effect on the cluster, and other servers may have lost the leader in the meantime.
	startElectionTimer(state, timings.electionTimeoutMs / 4);
	grantedBy(state, self.id, state.isCatchingUp);
	// The only voter has a majority already.
	if (state.role !== "pre-candidate") return;
	const request: PreVoteRequest = { kind: "pre-vote", term: state.term + 1, from: self, last: state.entries.last };
	for (const server of otherServers(state))
		if (server.voter) send(state, server, request, { timeoutMs: timings.electionTimeoutMs });
}

/**
 * Starts an election (Raft §5.2). The server's own vote counts when it is durable (`hardStateStored`), and the requests are sent after
 * that.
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

/** Called when term and vote are durable. A candidate's vote for itself counts from now on. */
export function hardStateStored(state: RaftState): void {
	if (state.role === "candidate" && state.votedFor === state.options.self.id)
		grantedBy(state, state.options.self.id, state.isCatchingUp);
}

export function voteAnswered(state: RaftState, { call }: CallContext, given: Response): void {
	const { term, success, from = call.to.id, isCatchingUp = false } = given;
	const expected = call.request.kind === "vote" ? "candidate" : "pre-candidate";
	if (!success && term > state.term) becomeFollower(state, term);
	else if (success && state.role === expected) grantedBy(state, from, isCatchingUp, call.to.id);
}

/** Counts a vote or pre-vote. Only votes of voters count, also this server's own (thesis §4.2.2). */
function grantedBy(state: RaftState, id: string, isCatchingUp: boolean, askedId = id): void {
	const configuration = configurationOf(state);
	if (isVoter(configuration, id)) (isCatchingUp ? state.votesCatchingUp : state.votes).add(id);
	else if (isVoter(configuration, askedId)) state.votesInPlace.add(askedId);
	else return;
	if (!isMajority(state.votes.size, voterCount(state)) && !isUnanimous(state)) return;
	if (state.role === "pre-candidate") startElection(state, false);
	else becomeLeader(state);
}

/**
 * Returns true if the votes of servers that may have lost their data count. Such a server answers at a voter's address with another ID, or
 * has kept its ID and is catching up. It may lack entries that the voter had confirmed, so its vote counts only if all other voters grant
 * theirs, too. Then no server that is only off has newer entries.
 */
function isUnanimous(state: RaftState): boolean {
	const { votes, votesInPlace, votesCatchingUp } = state;
	const count = voterCount(state);
	// The other one of two voters may have led, removed this server and continued with new ones.
	if (count <= 2 && (votesInPlace.size > 0 || !hasNoSuccessor(state))) return false;
	// The part of the log that has arrived may end with an old configuration.
	if (state.isCatchingUp && votes.size === 0) return false;
	// A voter that has moved to the address of another one can be in two sets.
	return new Set([...votes, ...votesInPlace, ...votesCatchingUp]).size === count;
}

/** Returns true if the other one of two voters cannot have led after this server, because it would have needed this server's vote. */
function hasNoSuccessor({ votes, votedFor, term, options: { self } }: RaftState): boolean {
	// A new cluster has term 1 until its first election.
	return votes.has(self.id) && (votedFor === self.id || term === 1);
}

function voteResponse(state: RaftState, granted: boolean): Response {
	return { ...response(state, granted), ...(state.isCatchingUp ? { isCatchingUp: true } : {}) };
}

/** Handles RequestVote (Raft figure 2). Checks the reasons for a refusal in Consul's order. */
export function voteRequested(state: RaftState, request: VoteRequest, token: unknown): void {
	const granted = grants(state, request);
	if (granted) startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	reply(state, token, voteResponse(state, granted));
}

function grants(state: RaftState, { from, term, last, leadershipTransfer }: VoteRequest): boolean {
	if (!mayAsk(state, from.id, last) || (followsAnother(state, from.id) && !leadershipTransfer)) return false;
	if (term < state.term) return false;
	if (term > state.term) becomeFollower(state, term);
	if (!mayLead(state, from.id, last)) return false;
	// A server votes once in a term (§5.2), and not for a candidate whose log may lack committed entries (§5.4.1).
	if (state.votedFor !== undefined && state.votedFor !== from.id) return false;
	if (!state.options.rules.upToDate(last, state.entries.last)) return false;
	if (state.votedFor === undefined) {
		state.votedFor = from.id;
		hardStateChanged(state);
	}
	return true;
}

/** Handles a pre-vote request with the same checks as for a vote, but stores nothing and sets no timer. */
export function preVoteRequested(state: RaftState, request: PreVoteRequest, token: unknown): void {
	const { from, term, last } = request;
	const granted =
		mayAsk(state, from.id, last) &&
		!followsAnother(state, from.id) &&
		term >= state.term &&
		mayLead(state, from.id, last) &&
		state.options.rules.upToDate(last, state.entries.last);
	// Like in Consul, a granted pre-vote repeats the candidate's term, but this server does not adopt it.
	const answered = voteResponse(state, granted);
	reply(state, token, { ...answered, term: granted ? Math.max(term, state.term) : state.term });
}

/**
 * Returns false if the candidate was removed from the cluster, so that it cannot disturb the others (thesis §4.2.3). A server without a
 * configuration cannot know this, so any candidate may ask it. So may a candidate whose log is ahead of ours: the entries that we lack may
 * have added it, and it may need our vote for a majority (§4.1). Consul refuses the candidate in this case, and such a cluster never has a
 * leader again.
 */
function mayAsk(state: RaftState, id: string, last: Position): boolean {
	const configuration = configurationOf(state);
	return configuration.servers.length === 0 || serverOf(configuration, id) !== undefined || isAhead(state, last);
}

function mayLead(state: RaftState, id: string, last: Position): boolean {
	const configuration = configurationOf(state);
	return configuration.servers.length === 0 || isVoter(configuration, id) || isAhead(state, last);
}

/**
 * Returns true if a log that ends at this position is ahead of ours. Always false on the only voter, because only another cluster can have
 * such a log.
 */
function isAhead(state: RaftState, { index, term }: Position): boolean {
	const { last } = state.entries;
	return !isOnlyVoter(state) && (term > last.term || (term === last.term && index > last.index));
}

/**
 * Returns true if this server leads, or has heard from another leader within the heartbeat time-out, which is the shortest time after which
 * a follower gives up its leader (thesis §4.2.3).
 */
function followsAnother(state: RaftState, candidate: string): boolean {
	if (state.leading !== undefined) return true;
	if (state.leader === undefined || state.leader.id === candidate) return false;
	return state.nowMs - (state.lastContactMs ?? 0) < state.options.timings.heartbeatTimeoutMs;
}
