import type { Random } from "../../../lib/env/index.ts";
import { assert } from "../../../lib/errors.ts";
import { noServers, voters } from "./configuration.ts";
import { Entries } from "./entries.ts";
import type { LeaderState } from "./leader-state.ts";
import type { Rules } from "./rules.ts";
import type {
	Call,
	Configuration,
	Entry,
	HardState,
	Output,
	Peer,
	Position,
	Request,
	Response,
	Role,
	Server,
	SnapshotMeta,
} from "./types.ts";

export interface Timings {
	/**
	 * A follower that has not heard from the leader for this long, or up to twice as long (random), tries to become the
	 * leader.
	 */
	readonly heartbeatTimeoutMs: number;
	/** A candidate starts a new election after this long, or up to twice as long (random). */
	readonly electionTimeoutMs: number;
	/** A leader that has not heard from a quorum for this long steps down. */
	readonly leaderLeaseTimeoutMs: number;
	/** Followers learn about a commit within this time, even if there are no new entries. */
	readonly commitTimeoutMs: number;
	/** The timeout for calls with entries. Other calls use the election timeout. */
	readonly callTimeoutMs: number;
}

export interface Limits {
	/** Limits the entries in one call. */
	readonly appendEntriesMax: number;
	/** Limits the size of a call that has more than one entry. */
	readonly appendBytesMax: number;
	/** Limits the calls with entries that are in flight to one follower. */
	readonly inFlightMax: number;
}

export interface RaftOptions {
	readonly self: Peer;
	readonly timings: Timings;
	readonly limits: Limits;
	readonly random: Random;
	readonly rules: Rules;
}

/** The state that was found on the disk. */
export interface Restored {
	readonly hardState: HardState;
	readonly snapshot: SnapshotMeta | undefined;
	/** Consecutive entries. They may overlap the snapshot, but there must be no gap after it. */
	readonly entries: readonly Entry[];
}

interface IndexedConfiguration {
	readonly index: number;
	readonly configuration: Configuration;
}

/** The complete state of a server. Only the functions in this directory change it. */
export interface RaftState {
	readonly options: RaftOptions;
	nowMs: number;
	role: Role;
	term: number;
	votedFor: string | undefined;
	/**
	 * Whether this server started without a log and does not have the cluster's entries yet. It cannot know whether it is
	 * new, or a voter that has lost its disk and kept its ID.
	 */
	isCatchingUp: boolean;
	/** While catching up: the leader's term, and the commit index that this server's log must reach to end catch-up. */
	catchUpGoal: Position | undefined;
	/** Whether the next batch must record that catch-up has ended. */
	hasJustCaughtUp: boolean;
	/** Whether the snapshot comes from this server's own recovery, and may differ from those of the other servers. */
	isRecovering: boolean;
	/** Whether the disk has the current term and vote. */
	hardStateDurable: boolean;
	/** Whether the current term and vote are in a batch that has been handed to the disk. */
	isHardStateBeingStored: boolean;
	leader: Peer | undefined;
	/** When this server last heard from the leader of this term. */
	lastContactMs: number | undefined;
	entries: Entries;
	snapshot: SnapshotMeta | undefined;
	commitIndex: number;
	/**
	 * The cluster configurations, by ascending index. The first one is committed. The last one is active, because a
	 * configuration takes effect as soon as it is in the log (Raft §6).
	 */
	configurations: IndexedConfiguration[];
	electionDueMs: number;
	/**
	 * Whether `electionDueMs` has already been postponed because of a stall, which is a period in which this process got
	 * no CPU time.
	 */
	isElectionPostponed: boolean;
	/** When this server last resumed after a stall. */
	stalledAtMs: number;
	/** IDs of the servers that granted a vote or pre-vote in the current election. */
	votes: Set<string>;
	/**
	 * IDs of the voters whose vote or pre-vote in the current election was granted by a replacement: a server that runs
	 * at the voter's address with a different ID, usually because it has lost its data.
	 */
	votesByReplacements: Set<string>;
	/** IDs of the voters that granted a vote or pre-vote in the current election while they were catching up. */
	votesCatchingUp: Set<string>;
	/** Set only while this server is the leader. */
	leading: LeaderState | undefined;
	/** Calls whose result still matters, by ID. */
	readonly calls: Map<number, CallContext>;
	nextCallId: number;
	/** Outputs that the caller must act on immediately. */
	outputs: Output[];
	/** Outputs that the caller must act on once all changes so far are durable. */
	outputsAfterStore: Output[];
}

export interface CallContext {
	readonly call: Call;
	readonly sentAtMs: number;
	/** The round of leadership verification in which the call was sent (see `verify.ts`). */
	readonly round: number;
}

export function createState(options: RaftOptions, restored: Restored): RaftState {
	const { hardState, snapshot, entries } = restored;
	const first = entries[0];
	const snapshotIndex = snapshot?.index ?? 0;
	const indexBeforeEntries = first === undefined ? snapshotIndex : first.index - 1;
	assert(indexBeforeEntries <= snapshotIndex, "no gap between snapshot and log");

	// The term of the entry before the first one is known only if the snapshot ends there, or if it is index 0.
	const termInSnapshot = indexBeforeEntries === snapshot?.index ? snapshot.term : undefined;
	const term = indexBeforeEntries === 0 ? 0 : termInSnapshot;

	const state: RaftState = {
		options,
		nowMs: 0,
		role: "follower",
		...hardState,
		isCatchingUp: hardState.isCatchingUp === true || (first === undefined && snapshot === undefined),
		catchUpGoal: undefined,
		hasJustCaughtUp: false,
		isRecovering: hardState.isRecovering === true,
		hardStateDurable: true,
		isHardStateBeingStored: false,
		leader: undefined,
		lastContactMs: undefined,
		entries: new Entries({ index: indexBeforeEntries, term }, entries),
		snapshot,
		commitIndex: snapshot?.index ?? 0,
		configurations: [{ index: snapshot?.configurationIndex ?? 0, configuration: snapshot?.configuration ?? noServers }],
		electionDueMs: 0,
		isElectionPostponed: false,
		stalledAtMs: Number.NEGATIVE_INFINITY,
		votes: new Set(),
		votesByReplacements: new Set(),
		votesCatchingUp: new Set(),
		leading: undefined,
		calls: new Map(),
		nextCallId: 1,
		outputs: [],
		outputsAfterStore: [],
	};

	for (const entry of entries) if (entry.index > state.commitIndex) trackConfiguration(state, entry);
	assert(state.entries.last.term <= state.term, "the log holds no entry from a later term than the server has seen");
	return state;
}

export function activeConfiguration(state: RaftState): Configuration {
	return (state.configurations.at(-1) as IndexedConfiguration).configuration;
}

export function activeConfigurationIndex(state: RaftState): number {
	return (state.configurations.at(-1) as IndexedConfiguration).index;
}

export function otherServers(state: RaftState): Server[] {
	return activeConfiguration(state).servers.filter(({ id }) => id !== state.options.self.id);
}

export function voterCount(state: RaftState): number {
	return voters(activeConfiguration(state)).length;
}

/**
 * Returns true if this server is the only voter. No other server can then be the leader, because this server would
 * first have to store the entry that makes the other one a voter (thesis §4.1). Always false while catching up, because
 * this server may have lost such an entry.
 */
export function isOnlyVoter(state: RaftState): boolean {
	const [voter, another] = voters(activeConfiguration(state));
	return voter?.id === state.options.self.id && another === undefined && !state.isCatchingUp;
}

/** Appends an entry to the log. A configuration in the entry takes effect immediately. */
export function appendEntry(state: RaftState, entry: Entry): void {
	state.entries.append(entry);
	trackConfiguration(state, entry);
}

function trackConfiguration(state: RaftState, { index, configuration }: Entry): void {
	if (configuration !== undefined) state.configurations.push({ index, configuration });
}

/** Removes the entries from `index` onward, and reverts to the configuration before them. */
export function truncateFrom(state: RaftState, index: number): void {
	assert(index > state.commitIndex, "committed entries are never removed (Raft figure 3, leader completeness)");
	state.entries.truncateFrom(index);
	state.configurations = state.configurations.filter((each, at) => at === 0 || each.index < index);
}

export function commitThrough(state: RaftState, index: number): void {
	if (index <= state.commitIndex) return;
	assert(index <= state.entries.lastIndex, "only entries in the log are committed");
	state.commitIndex = index;
	// Keep only the newest committed configuration and the uncommitted ones after it.
	while ((state.configurations[1]?.index ?? Number.POSITIVE_INFINITY) <= index) state.configurations.shift();
}

/** Makes this server a follower, and adopts the term if it is later. */
export function becomeFollower(state: RaftState, term: number): void {
	assert(term >= state.term, "terms never decrease");
	if (term > state.term) {
		state.term = term;
		state.votedFor = undefined;
		hardStateChanged(state);
		state.leader = undefined;
	}

	leaveRole(state);
	// If the server was already a follower, its timer keeps running: only a message from the leader or a granted vote
	// resets it (Raft §5.2).
	if (state.role !== "follower") startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	state.role = "follower";
}

/**
 * Ends the current role. Replies to its calls will be ignored, and pending leadership verifications and transfers get
 * their result.
 */
export function leaveRole(state: RaftState): void {
	state.calls.clear();
	state.votes = new Set();
	state.votesByReplacements = new Set();
	state.votesCatchingUp = new Set();

	if (state.leading !== undefined) {
		for (const { token } of state.leading.verifications) state.outputs.push({ kind: "not-leader", token });
		const { transfer } = state.leading;
		if (transfer !== undefined)
			state.outputs.push({ kind: "transferred", token: transfer.token, success: transfer.timeoutNowSent });
		state.leading = undefined;
		state.leader = undefined;
	}
}

/** Marks the term and the vote as changed, so that the next batch stores them. */
export function hardStateChanged(state: RaftState): void {
	state.hardStateDurable = false;
	state.isHardStateBeingStored = false;
}

/**
 * Starts the election timer with a random time between the timeout and twice the timeout, so that two servers rarely
 * start an election at the same time (Raft §5.2).
 */
export function startElectionTimer(state: RaftState, timeoutMs: number): void {
	state.isElectionPostponed = false;
	state.electionDueMs = state.nowMs + timeoutMs * (1 + state.options.random.next());
}

/**
 * Starts the election timer of a new or restarted server. If it is the only voter, the timer expires immediately,
 * because there is no other leader to wait for.
 */
export function startFirstElectionTimer(state: RaftState): void {
	startElectionTimer(state, state.options.timings.heartbeatTimeoutMs);
	if (isOnlyVoter(state)) state.electionDueMs = state.nowMs;
}

/**
 * Queues a call to another server and returns its ID. With `afterStore`, the call waits until the next batch is
 * durable.
 */
export function send(
	state: RaftState,
	to: Peer,
	request: Request,
	options: { readonly timeoutMs: number; readonly afterStore?: boolean; readonly round?: number },
): number {
	const call: Call = {
		id: state.nextCallId++,
		to: { id: to.id, address: to.address },
		request,
		timeoutMs: options.timeoutMs,
	};

	state.calls.set(call.id, { call, sentAtMs: state.nowMs, round: options.round ?? 0 });
	const queue = options.afterStore === true ? state.outputsAfterStore : state.outputs;
	queue.push({ kind: "call", call });
	return call.id;
}

/**
 * Replies to a request, but only once everything that the reply confirms is durable: the term, the vote and the entries
 * through `confirmedIndex`.
 */
export function reply(state: RaftState, token: unknown, result: Response, confirmedIndex = 0): void {
	const isDurable = state.hardStateDurable && state.entries.durableIndex >= confirmedIndex;
	const queue = isDurable ? state.outputs : state.outputsAfterStore;
	queue.push({ kind: "answer", token, response: result });
}

export function buildResponse(state: RaftState, success: boolean, noRetryBackoff = false): Response {
	return { term: state.term, success, lastIndex: state.entries.lastIndex, noRetryBackoff };
}
