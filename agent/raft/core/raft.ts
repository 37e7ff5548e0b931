import { assert } from "../../../lib/errors.ts";
import { changeConfiguration } from "./change-configuration.ts";
import { assertValidConfiguration, type ConfigurationChange } from "./configuration.ts";
import { leadershipTransferring, noLeaderHere } from "./core-errors.ts";
import {
	handleElectionTimeout,
	handlePreVoteRequest,
	handleVoteReply,
	handleVoteRequest,
	hardStateStored,
	startElection,
} from "./election.ts";
import {
	handleAppendRequest,
	handleSnapshotRequest,
	needsSnapshot,
	skipSnapshot,
	snapshotInstalled,
} from "./follower.ts";
import {
	advanceCommit,
	appendAsLeader,
	checkLease,
	handleFailedCall,
	handleReplicationReply,
	leaderStep,
	leaseDueMs,
} from "./leader.ts";
import {
	activeConfiguration,
	activeConfigurationIndex,
	appendEntry,
	becomeFollower,
	buildResponse,
	createState,
	isOnlyVoter,
	otherServers,
	type RaftOptions,
	type RaftState,
	type Restored,
	reply,
	startFirstElectionTimer,
} from "./state.ts";
import { startTransfer } from "./transfer.ts";
import type {
	Batch,
	Configuration,
	Entry,
	HardState,
	Output,
	Peer,
	Request,
	Response,
	Role,
	SnapshotMeta,
	SnapshotRequest,
} from "./types.ts";
import { startVerification } from "./verify.ts";

/**
 * A leader without followers removes applied entries from memory once this many have accumulated. Removing fewer at a
 * time costs more per entry, and keeping more costs time in the garbage collector.
 */
const soloCompactionEntries = 256;

/**
 * The Raft algorithm without a clock, network or disk. The caller
 *
 * 1. reports what happens (`tick`, `receive`, `callReplied`, `callFailed`, `propose` and so on),
 * 2. acts on `takeOutputs()` immediately,
 * 3. takes a batch (`takeBatch`), makes it durable, calls `batchStored` and acts on the batch's outputs, one batch at a
 *    time,
 * 4. applies the entries through `commitIndex` in order, and
 * 5. calls `tick` again at `nextDueMs()`.
 *
 * A `token` is any value that the caller passes with a request. The output that concludes the request carries the same
 * value. Methods throw if an invariant is broken, in which case the server must stop.
 */
export class Raft {
	readonly #state: RaftState;
	#pendingBatch: Batch | undefined;

	constructor(options: RaftOptions, restored: Restored, nowMs: number) {
		this.#state = createState(options, restored);
		this.#state.nowMs = nowMs;
		startFirstElectionTimer(this.#state);
	}

	get role(): Role {
		return this.#state.role;
	}

	get term(): number {
		return this.#state.term;
	}

	get hardState(): HardState {
		const { term, votedFor, isCatchingUp, hasJustCaughtUp, isRecovering } = this.#state;
		if (isRecovering) return { term, votedFor, isRecovering };

		// The end of catch-up may be recorded only after the entries are durable, so `takeBatch` stores it separately, as
		// `hardStateAfter`.
		return isCatchingUp || hasJustCaughtUp ? { term, votedFor, isCatchingUp: true } : { term, votedFor };
	}

	/** The leader, if known. This may be this server itself. */
	get leader(): Peer | undefined {
		return this.#state.leader;
	}

	/**
	 * Index of this leader's first entry in its term. Once it is applied, so is everything that was committed earlier.
	 */
	get leadingSinceIndex(): number | undefined {
		return this.#state.leading?.firstIndex;
	}

	/** When this server last heard from a leader (monotonic clock), or undefined if it never did. */
	get lastContactMs(): number | undefined {
		return this.#state.lastContactMs;
	}

	/** Whether this server is a leader without followers, so that new entries wait only for its own disk. */
	get leadsAlone(): boolean {
		return this.#state.leading?.progress.size === 0;
	}

	get commitIndex(): number {
		return this.#state.commitIndex;
	}

	get lastIndex(): number {
		return this.#state.entries.lastIndex;
	}

	/** Index of the last entry that is on this server's disk. */
	get durableIndex(): number {
		return this.#state.entries.durableIndex;
	}

	/** Index of the last entry that is no longer in memory. */
	get compactedIndex(): number {
		return this.#state.entries.compactedIndex;
	}

	/** Size of the commands in memory, in bytes. */
	get logSizeBytes(): number {
		return this.#state.entries.sizeBytes;
	}

	get snapshot(): SnapshotMeta | undefined {
		return this.#state.snapshot;
	}

	/** The active configuration, committed or not. */
	get configuration(): Configuration {
		return activeConfiguration(this.#state);
	}

	get configurationIndex(): number {
		return activeConfigurationIndex(this.#state);
	}

	/** The newest committed configuration, which a snapshot must include. */
	get committedConfiguration(): { readonly index: number; readonly configuration: Configuration } {
		const [committed] = this.#state.configurations;
		assert(committed !== undefined, "there is always a committed configuration");
		return committed;
	}

	entryAt(index: number): Entry | undefined {
		return this.#state.entries.at(index);
	}

	termAt(index: number): number | undefined {
		return this.#state.entries.termAt(index);
	}

	/** Returns, for each follower of this leader, how much of its log is known to match and when it last replied. */
	followers(): readonly { readonly id: string; readonly matchIndex: number; readonly lastContactMs: number }[] {
		const { leading } = this.#state;
		return [...(leading?.progress ?? [])].map(([id, { matchIndex, lastAckSentAtMs }]) => ({
			id,
			matchIndex,
			lastContactMs: lastAckSentAtMs,
		}));
	}

	tick(nowMs: number): void {
		const state = this.#state;
		assert(nowMs >= state.nowMs, "time does not go backwards");
		state.nowMs = nowMs;
		if (state.leading !== undefined) checkLease(state);
		else if (nowMs >= state.electionDueMs) handleElectionTimeout(state);
	}

	/**
	 * Called before `tick` if this process got no CPU time for a while. Messages that arrived in the meantime have not
	 * been read yet, so a follower waits a little longer before it asks for votes, and a leader waits longer before it
	 * steps down.
	 */
	onProcessStalled(nowMs: number): void {
		const state = this.#state;
		state.stalledAtMs = nowMs;
		// Only a follower with a known leader postpones its election, and only once per timeout.
		if (state.leading !== undefined || state.isElectionPostponed || state.leader === undefined) return;

		state.isElectionPostponed = true;
		state.electionDueMs = Math.max(state.electionDueMs, nowMs + state.options.timings.heartbeatTimeoutMs / 2);
	}

	/** Whether this server is the leader but may have been replaced. Reads must then check with the followers first. */
	get isLeaseOver(): boolean {
		return this.#state.leading?.isLeaseOver === true;
	}

	/** Returns the time at which `tick` must be called next. */
	nextDueMs(): number {
		const state = this.#state;
		const { leading } = state;
		if (leading === undefined) return state.electionDueMs;

		let dueMs = Math.min(leaseDueMs(state), leading.transfer?.dueMs ?? Number.POSITIVE_INFINITY);
		for (const server of otherServers(state)) {
			const progress = leading.progress.get(server.id);
			if (progress === undefined) continue;
			dueMs = Math.min(dueMs, progress.heartbeatDueMs);
			if (progress.retryAtMs > state.nowMs) dueMs = Math.min(dueMs, progress.retryAtMs);
			const { sendCommitAtMs = 0 } = progress;
			if (sendCommitAtMs > state.nowMs) dueMs = Math.min(dueMs, sendCommitAtMs);
		}
		return dueMs;
	}

	/**
	 * Makes the configuration the first entry of the log. Each server of a new cluster must start with the same one.
	 * Returns false and does nothing if this server already has a log or a term. Fails with `CONFIGURATION_INVALID`.
	 */
	bootstrap(configuration: Configuration): boolean {
		const state = this.#state;
		if (state.term > 0 || state.entries.lastIndex > 0) return false;
		assertValidConfiguration(configuration);

		state.isCatchingUp = false;
		becomeFollower(state, 1);
		appendEntry(state, { index: 1, term: 1, type: "configuration", data: new Uint8Array(), configuration });
		if (isOnlyVoter(state)) startFirstElectionTimer(state);
		return true;
	}

	/**
	 * Handles a request from another server. An output with this token follows: either the reply, or an instruction to
	 * install a snapshot.
	 */
	receive(request: Request, token: unknown): void {
		const state = this.#state;
		switch (request.kind) {
			case "append":
				handleAppendRequest(state, request, token);
				return;
			case "vote":
				handleVoteRequest(state, request, token);
				return;
			case "pre-vote":
				handlePreVoteRequest(state, request, token);
				return;
			case "snapshot":
				handleSnapshotRequest(state, request, token);
				return;
			case "timeout-now": {
				// The election starts immediately, without a pre-vote. The vote requests are marked as a transfer, so that
				// voters do not reject them (thesis §3.10).
				const isLeadershipTransfer = true;
				if (state.role === "follower") startElection(state, isLeadershipTransfer);
				reply(state, token, buildResponse(state, true));
				return;
			}
		}
	}

	/** Reports the reply to a call. */
	callReplied(callId: number, callReply: Response): void {
		const context = this.#state.calls.get(callId);
		if (context === undefined) return;
		this.#state.calls.delete(callId);

		switch (context.call.request.kind) {
			case "append":
			case "snapshot":
				handleReplicationReply(this.#state, context, callReply);
				return;
			case "vote":
			case "pre-vote":
				handleVoteReply(this.#state, context, callReply);
				return;
			case "timeout-now":
				return;
		}
	}

	/** Reports that a call will get no reply, because it timed out or the connection was lost. */
	callFailed(callId: number): void {
		const context = this.#state.calls.get(callId);
		if (context === undefined) return;
		this.#state.calls.delete(callId);
		handleFailedCall(this.#state, context);
	}

	/**
	 * Appends an entry to the leader's log and returns its index. Fails with `NO_LEADER` or `LEADERSHIP_TRANSFERRING`.
	 */
	propose(type: "command" | "barrier" | "restore", data: Uint8Array): number {
		const { leading } = this.#state;
		if (leading === undefined) throw noLeaderHere();
		if (leading.transfer !== undefined) throw leadershipTransferring();
		return appendAsLeader(this.#state, { type, data });
	}

	/**
	 * Changes the members of the cluster. `previousIndex` is the index of the configuration that the change is based on,
	 * or 0 for any. Fails with the errors of `change-configuration.ts`.
	 */
	changeConfiguration(change: ConfigurationChange, previousIndex = 0): number {
		return changeConfiguration(this.#state, change, previousIndex);
	}

	/**
	 * Transfers leadership to `target`, or to the voter with the longest log. A `transferred` output follows. Fails with
	 * the errors of `transfer.ts`.
	 */
	transferLeadership(target: string | undefined, token: unknown): void {
		startTransfer(this.#state, target, token);
	}

	/**
	 * Starts verifying that this server is still the leader. A `verified` or `not-leader` output with this token follows.
	 */
	verifyLeadership(token: unknown): void {
		startVerification(this.#state, token);
	}

	/**
	 * Reports that a snapshot of this server's own state through `meta.index` is durable. Removes the entries through
	 * `compactIndex` from memory, except those that are not durable yet; afterwards, `compactedIndex` is the last index
	 * that was actually removed.
	 */
	snapshotTaken(meta: SnapshotMeta, compactIndex: number): void {
		assert(
			meta.index <= this.#state.commitIndex && compactIndex <= meta.index,
			"a snapshot holds only committed entries",
		);

		if (this.#state.leading !== undefined) this.#state.leading.snapshotWanted = false;
		if (meta.index <= (this.#state.snapshot?.index ?? 0)) return;

		this.#state.snapshot = meta;
		// Entries that are not on this server's disk yet must stay in memory until they are written.
		this.#state.entries.compact(Math.min(compactIndex, this.#state.entries.durableIndex));
	}

	/** Reports that the snapshot of an `install` output is durable and that the state machine has restored it. */
	onSnapshotInstalled(token: unknown, { snapshot }: SnapshotRequest): void {
		snapshotInstalled(this.#state, snapshot);
		reply(this.#state, token, buildResponse(this.#state, true));
	}

	/**
	 * Returns whether the snapshot of an `install` output is still needed. If the log already has all of it, replies to
	 * the request and returns false.
	 */
	stillNeeded(token: unknown, { snapshot }: SnapshotRequest): boolean {
		const needed = needsSnapshot(this.#state, snapshot);
		if (!needed) skipSnapshot(this.#state, snapshot, token);
		return needed;
	}

	/** Reports that a snapshot did not arrive completely or cannot be read. */
	installFailed(token: unknown): void {
		reply(this.#state, token, buildResponse(this.#state, false));
	}

	/**
	 * Requests a new snapshot by setting `snapshotWanted`, because the stored one is damaged and cannot be sent to a
	 * follower.
	 */
	replaceSnapshot(): void {
		if (this.#state.leading !== undefined) this.#state.leading.snapshotWanted = true;
	}

	/** True if a follower needs entries that only a new snapshot can provide. Reset by `snapshotTaken`. */
	get snapshotWanted(): boolean {
		return this.#state.leading?.snapshotWanted === true;
	}

	/**
	 * Removes applied entries from memory if this server is a leader without followers, because no other server needs
	 * them. If a follower is added later, a new snapshot is taken for it (`snapshotWanted`).
	 */
	forgetApplied(appliedIndex: number): void {
		const { entries } = this.#state;
		if (this.leadsAlone && appliedIndex - entries.compactedIndex >= soloCompactionEntries)
			entries.compact(Math.min(appliedIndex, entries.durableIndex));
	}

	takeOutputs(): Output[] {
		if (this.#state.leading !== undefined) leaderStep(this.#state);
		const { outputs } = this.#state;
		this.#state.outputs = [];
		return outputs;
	}

	/** Returns the next changes to store. Returns undefined if there are none or the previous batch is not stored yet. */
	takeBatch(): Batch | undefined {
		const state = this.#state;
		if (this.#pendingBatch !== undefined) return undefined;
		const hardStateDue = !state.hardStateDurable && !state.isHardStateBeingStored;
		if (!hardStateDue && !state.entries.hasUnstored && state.outputsAfterStore.length === 0) return undefined;

		const batch: Batch = {
			hardState: hardStateDue ? this.hardState : undefined,
			entries: state.entries.takeUnstored(),
			hardStateAfter: state.hasJustCaughtUp ? { term: state.term, votedFor: state.votedFor } : undefined,
			outputs: state.outputsAfterStore,
		};

		state.hasJustCaughtUp = false;
		if (hardStateDue) state.isHardStateBeingStored = true;
		state.outputsAfterStore = [];
		this.#pendingBatch = batch;
		return batch;
	}

	batchStored(batch: Batch): void {
		const state = this.#state;
		assert(this.#pendingBatch === batch, "batches are stored one by one");
		this.#pendingBatch = undefined;

		const last = batch.entries.at(-1);
		if (last !== undefined) state.entries.markStored(last.index);
		// If the term or vote changed again during the write, `isHardStateBeingStored` was reset, and the stored values are
		// already outdated.
		if (batch.hardState !== undefined && state.isHardStateBeingStored) {
			state.hardStateDurable = true;
			hardStateStored(state);
		}

		if (state.leading !== undefined) advanceCommit(state);
	}
}
