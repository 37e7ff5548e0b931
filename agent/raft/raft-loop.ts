import type { Clock, Disk, Random, Timer } from "../../lib/env/index.ts";
import { assert, DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { Applier, type Waiter } from "./applier.ts";
import { CommitWriter, readCommitFile } from "./commit-file.ts";
import type { Position, SnapshotRequest, Timings } from "./core/index.ts";
import {
	type Call,
	type Entry,
	type Output,
	type Peer,
	Raft,
	type Request,
	type Response,
	type Rules,
	raftRules,
} from "./core/index.ts";
import { FullDisk } from "./full-disk.ts";
import { diskSpaceTimeout, isNewerData, logFailed, noLeader, transferFailed } from "./log-errors.ts";
import { createYielder, paced } from "./paced.ts";
import { ProgressReporter, type RecoveryProgress } from "./progress.ts";
import type { Proposals } from "./proposals.ts";
import { RaftStore, type SnapshotHead, type StoredSnapshot } from "./raft-store.ts";
import type { RaftTransport } from "./raft-transport.ts";
import { recoverPeers } from "./recover-peers.ts";
import type { StateMachine } from "./replicated-log.ts";
import { createStateStream, receiveState } from "./state-stream.ts";

export interface RaftLoopOptions<Result> {
	readonly self: Peer;
	readonly clock: Clock;
	readonly disk: Disk;
	/** The log directory, usually `DATA_DIR/raft`. */
	readonly dir: string;
	readonly random: Random;
	readonly machine: StateMachine<Result>;
	readonly transport: RaftTransport;
	readonly timings: Timings;
	/**
	 * Takes a snapshot after this many entries (default 16,384) or bytes of entries (default 64 MiB), whichever comes
	 * first.
	 */
	readonly snapshotAfterEntries?: number | undefined;
	readonly snapshotAfterBytes?: number;
	/** No entries are kept after a snapshot if the log in memory is larger than this (default 64 MiB). */
	readonly trailingBytes?: number;
	/** Number of entries that are kept after a snapshot, for followers that are slightly behind (default 10,240). */
	readonly trailingEntries?: number | undefined;
	/**
	 * Limits the entries in one AppendEntries call (default: 256). Simulations set a low limit, because it keeps
	 * followers behind for longer, which exposes more bugs.
	 */
	readonly appendEntriesMax?: number | undefined;
	/** Lets tests override the rules from the Raft paper. */
	readonly rules?: Rules;
	/** Called once, when the log stops permanently because the disk or the state machine failed. */
	readonly onFailed?: (error: DiscoError) => void;
	/** Called with true when writes start waiting because the disk is full, and with false when there is space again. */
	readonly onDiskFull?: (isFull: boolean) => void;
	/** Called when a snapshot could not be written. The log continues, but it cannot be compacted. */
	readonly onSnapshotFailed?: (error: unknown) => void;
	/**
	 * Called when a call or a snapshot from the leader fails for a reason that is not an ordinary network failure, such
	 * as a programming error. The step is retried, and the same error is not reported twice in a row.
	 */
	readonly onUnexpectedError?: (step: string, error: unknown) => void;
	/** Called when a damaged file was replaced. The text names the file. */
	readonly onRepaired?: (text: string) => void;
	/** Called when the leader has overwritten entries that this server applied at startup, with the last one's index. */
	readonly onReplayUndone?: (lastIndex: number) => void;
	/** Called every two seconds while a long log is read or applied. */
	readonly onProgress?: (progress: RecoveryProgress) => void;
}

/** Limits the entries in one AppendEntries call to a follower. */
const appendEntriesMaxDefault = 256;
/** Limits the size of a call that has more than one entry. */
const appendBytesMax = 512 * 1024;
/**
 * Limits the calls in flight to one follower. Commands that are proposed in the meantime are batched into the next
 * call, so under load one call carries the commands of many clients. This uses half as much CPU time as one call per
 * command (measured with 64 clients).
 */
const inFlightMax = 2;

/** If a timer fires more than this late, the process is assumed to have stalled. */
const stallMs = 50;

const noopWaiter: Waiter = { resolve: () => undefined, reject: () => undefined };

/** A request from another server that is waiting for our reply. */
interface IncomingRequest {
	readonly reply: (response: Response) => void;
	/** The bytes that follow a snapshot request. */
	readonly state: AsyncIterable<Uint8Array> | undefined;
}

interface ReceivedSnapshot {
	readonly incoming: IncomingRequest;
	readonly request: SnapshotRequest;
	readonly head: SnapshotHead;
	readonly pieces: readonly Uint8Array[];
}

/**
 * Connects the Raft core, which does no I/O, to the clock, the disk and the network. After each event, the loop runs a
 * "step": it carries out the core's outputs (calls and replies), applies committed entries, starts storing the next
 * batch of changes, and sets the timer.
 *
 * After a failure, the loop stops permanently and replies to no more requests, so that the server never confirms an
 * entry that is not on its disk.
 */
export class RaftLoop<Result> {
	readonly raft: Raft;
	readonly applier: Applier<Result>;
	readonly #options: RaftLoopOptions<Result>;
	readonly #store: RaftStore;
	readonly #proposals: Proposals<Result>;
	readonly #commitWriter: CommitWriter;
	readonly fullDisk: FullDisk;
	/** See `LogState.downtimeMs`. */
	readonly downtimeMs: number | undefined;
	/** Called after every step, and once with the error when the loop stops permanently. */
	readonly #onStep: (failure: DiscoError | undefined) => void;

	#running = true;
	#isStepScheduled = false;
	#storing: Promise<void> | undefined;
	/**
	 * Whether entries are being written to the disk. When the write finishes, the next batch is written and a step
	 * follows.
	 */
	#isWriting = false;
	/** A snapshot from the leader that has been received completely and is waiting to be installed. */
	#receivedSnapshot: ReceivedSnapshot | undefined;
	#isReceivingSnapshot = false;
	/**
	 * Set while a snapshot is being installed or the directory is being rewritten. No entries are applied during that
	 * time.
	 */
	#isReplacingLog = false;
	/** Whether files were deleted from the log directory, so that it must be rewritten. */
	#rewriteDue = false;
	/**
	 * When the most recent timer was due, and when the core's clock was last updated. `#tick` uses both to detect a
	 * stall.
	 */
	#timerDueAtMs = Number.POSITIVE_INFINITY;
	#lastTickAtMs = 0;
	#lastUnexpectedError: string | undefined;
	/** Whether the server has started with a log, and has not applied what the cluster committed in the meantime. */
	#isOutdated: boolean;
	/** The commit index that a leader first sent after the start. */
	#firstLeaderCommitIndex: number | undefined;
	#timer: { readonly timer: Timer; readonly dueMs: number } | undefined;

	private constructor(
		options: RaftLoopOptions<Result>,
		deps: {
			readonly raft: Raft;
			readonly store: RaftStore;
			readonly head: SnapshotHead | undefined;
			readonly replayThrough: Position | undefined;
			readonly downtimeMs: number | undefined;
			readonly proposals: Proposals<Result>;
			readonly onStep: (failure: DiscoError | undefined) => void;
		},
	) {
		this.#options = options;
		this.#store = deps.store;
		this.#proposals = deps.proposals;
		this.fullDisk = new FullDisk({ ...options, onAttempt: (failedCount) => this.#onDiskFullAttempt(failedCount) });
		this.#onStep = deps.onStep;

		this.raft = deps.raft;
		const onResume = () => this.scheduleStep();
		const onFailed = (error: unknown) => this.#fail(error);
		this.applier = new Applier({ ...options, ...deps, onResume, onFailed });
		this.#isOutdated = deps.raft.lastIndex > 0;
		this.downtimeMs = deps.downtimeMs;

		const onError = (error: unknown) => options.onUnexpectedError?.("store the commit index", error);
		this.#commitWriter = new CommitWriter({ ...options, raft: deps.raft, stored: deps.replayThrough, onError });
	}

	/** Starts the loop. Fails like `ReplicatedLog.start`, and with `PEERS_INVALID`. */
	static async start<Result>(
		options: RaftLoopOptions<Result>,
		deps: {
			readonly proposals: Proposals<Result>;
			readonly onStep: (failure: DiscoError | undefined) => void;
		},
	): Promise<RaftLoop<Result>> {
		const { self, timings, random, rules = raftRules, clock } = options;
		const readProgress = new ProgressReporter(clock, options.onProgress);
		const storeOptions = {
			...options,
			yieldToEventLoop: createYielder(clock),
			onRead: (entryCount: number) => readProgress.update({ stage: "read", entryCount }),
		};

		const open = () => RaftStore.open(storeOptions);
		const { store, restored, snapshot } = await recoverPeers(options, await open(), open);

		try {
			if (snapshot !== undefined) await options.machine.restore(snapshot.pieces);

			const { appendEntriesMax = appendEntriesMaxDefault } = options;
			const limits = { appendEntriesMax, appendBytesMax, inFlightMax };
			const raft = new Raft({ self, timings, limits, random, rules }, restored, clock.monotonicMs());
			const { replayThrough, atMs = Number.POSITIVE_INFINITY } = await readCommitFile(options.disk, options.dir, raft);
			const downtimeMs = atMs <= clock.nowMs() ? clock.nowMs() - atMs : undefined;
			const loop = new RaftLoop(options, { ...deps, raft, store, head: snapshot?.head, replayThrough, downtimeMs });
			loop.scheduleStep();
			return loop;
		} catch (error) {
			await store.close();
			throw error;
		}
	}

	get isRunning(): boolean {
		return this.#running;
	}

	/** See `LogState.isOutdated`. */
	get isOutdated(): boolean {
		return this.#isOutdated;
	}

	/**
	 * Updates the core's time, calls `action` with the core, and schedules a step for the resulting outputs. Errors from
	 * `action` propagate.
	 */
	withCore<Value>(action: (raft: Raft) => Value): Value {
		this.#tick();
		this.scheduleStep();
		return action(this.raft);
	}

	/** Appends an entry to the log and returns its index. Throws the errors of `Raft.propose`. */
	propose(type: "command" | "barrier" | "restore", data: Uint8Array): number {
		const { raft } = this;
		this.#tick();
		// If this server has no followers and is already writing, there is nothing to send, and a step follows that write
		// anyway. Not scheduling another one saves one step per entry under load.
		if (!this.#isWriting || !raft.leadsAlone) this.scheduleStep();
		return raft.propose(type, data);
	}

	/** Handles a request from another server. `state` holds the bytes that follow a snapshot request. */
	handle(request: Request, state: AsyncIterable<Uint8Array> | undefined, reply: (response: Response) => void): void {
		this.#runOrFail(() => {
			this.#tick();
			const { term, lastIndex } = this.raft;
			// The log must not change while a snapshot is replacing the state, so reject new entries. The leader will retry.
			if (this.#isReplacingLog && request.kind === "append" && request.entries.length > 0)
				reply({ term, success: false, lastIndex, noRetryBackoff: false });
			else this.raft.receive(request, { reply, state } satisfies IncomingRequest);

			// Heartbeats have no commit index.
			if (request.kind === "append" && request.commitIndex > 0 && request.from.id === this.raft.leader?.id)
				this.#firstLeaderCommitIndex ??= request.commitIndex;
		});
		this.scheduleStep();
	}

	/** Schedules a step for the core's outputs. Several calls in the same turn of the event loop cause only one step. */
	scheduleStep(): void {
		if (this.#isStepScheduled || !this.#running) return;
		this.#isStepScheduled = true;
		void Promise.resolve().then(() => {
			this.#isStepScheduled = false;
			if (this.#running) this.#runOrFail(() => this.#step());
		});
	}

	/**
	 * Schedules a rewrite of the log directory if files were deleted from it, and returns their names. This check is
	 * needed because writes to a deleted file that is still open succeed, but are lost when the process exits.
	 */
	async restoreFiles(): Promise<readonly string[]> {
		// A server that has not joined a cluster yet has nothing to rewrite.
		if (this.raft.lastIndex === 0) return [];

		const missingAtFirst = await this.#store.missingFiles();
		// Check twice, because the log itself may have removed or created a file while the directory was being listed.
		const missing =
			missingAtFirst.length === 0
				? []
				: (await this.#store.missingFiles()).filter((name) => missingAtFirst.includes(name));
		if (missing.length === 0 || !this.#running) return [];

		this.#rewriteDue = true;
		this.scheduleStep();
		return missing;
	}

	async close(): Promise<void> {
		this.#running = false;
		this.#timer?.timer.cancel();
		this.fullDisk.stop();
		await this.#storing;
		await this.applier.idle();
		await this.#commitWriter.close();
		await this.#store.close();
	}

	/** Passes the current time to the core, and reports a stall if the timer is overdue. */
	#tick(): void {
		const nowMs = this.#options.clock.monotonicMs();
		// Measure from the later of the two times, so that the same stall is not reported again by the next tick.
		const dueMs = Math.max(this.#timerDueAtMs, this.#lastTickAtMs);
		this.#lastTickAtMs = nowMs;
		if (nowMs - dueMs > stallMs) this.raft.onProcessStalled(nowMs);
		this.raft.tick(nowMs);
	}

	#step(): void {
		// The server takes no part in the cluster until it has replayed its log.
		if (this.applier.isReplaying) {
			this.applier.applyCommitted();
			if (this.applier.isReplaying) return;
		}

		this.#tick();
		this.#handleOutputs(this.raft.takeOutputs());
		if (!this.#isReplacingLog) this.applier.applyCommitted();
		this.#isOutdated &&= !this.#hasCaughtUp();
		this.#onStep(undefined);
		this.#commitWriter.update();
		this.raft.forgetApplied(Math.min(this.applier.appliedIndex, this.raft.commitIndex));
		if (this.#storing === undefined) this.#storing = this.#storePending();
		this.#setTimer(this.raft.nextDueMs());
	}

	/** Returns whether the state has everything that was committed when this server first had a leader, or became one. */
	#hasCaughtUp(): boolean {
		const { raft, applier } = this;
		const goal = raft.leadingSinceIndex ?? this.#firstLeaderCommitIndex;
		// A restarted leader sends the index of its snapshot, until it has committed an entry of its own term (§8).
		const index = Math.min(raft.commitIndex, applier.appliedIndex);
		return goal !== undefined && index >= goal && raft.termAt(index) === raft.term;
	}

	/** Stores all pending batches, and then any received snapshot. Never throws. */
	async #storePending(): Promise<void> {
		try {
			while (this.#running && (await this.#storeNext())) this.scheduleStep();
		} catch (error) {
			this.#fail(error);
		}
		this.#storing = undefined;
	}

	/** Stores the next batch, or else installs a received snapshot. Returns false if there is nothing more to do. */
	async #storeNext(): Promise<boolean> {
		if (this.#rewriteDue) await this.#rewrite();

		const batch = this.raft.takeBatch();
		if (batch !== undefined) {
			const { hardState, entries, hardStateAfter } = batch;
			if (hardState !== undefined) await this.fullDisk.write(() => this.#store.saveHardState(hardState));
			if (entries.length > 0) await this.#append(entries);
			if (hardStateAfter !== undefined) await this.fullDisk.write(() => this.#store.saveHardState(hardStateAfter));
			if (!this.#running) return false;
			this.raft.batchStored(batch);
			this.#handleOutputs(batch.outputs);
			return true;
		}

		const received = this.#receivedSnapshot;
		if (received === undefined) return false;
		this.#receivedSnapshot = undefined;
		this.#isReceivingSnapshot = false;
		await this.#install(received);
		return true;
	}

	async #append(entries: readonly Entry[]): Promise<void> {
		this.#isWriting = true;
		try {
			await this.fullDisk.write(() => this.#store.append(entries));
		} finally {
			this.#isWriting = false;
		}
	}

	/**
	 * Handles a write that failed because the disk is full; a `failedCount` of 0 means that there is space again. A
	 * leader asks another server to take over, because a quorum may still have space. Proposals that are still waiting
	 * after the second attempt are rejected.
	 */
	#onDiskFullAttempt(failedCount: number): void {
		if (failedCount <= 1) this.#options.onDiskFull?.(failedCount === 1);
		if (failedCount === 0) return;
		if (failedCount > 1) this.#proposals.rejectAll(diskSpaceTimeout(this.#options.dir));

		if (this.raft.role !== "leader") return;
		try {
			this.withCore((raft) => raft.transferLeadership(undefined, noopWaiter));
		} catch (error) {
			// Expected if there is no other voter, the previous transfer is still running, or this server has just stepped
			// down.
			if (!["TRANSFER_REFUSED", "NO_LEADER"].includes(errorCode(error) ?? "")) throw error;
		}
	}

	/**
	 * Rewrites the log directory with a snapshot of the current state and all entries after it. Does nothing while
	 * entries are being applied; the next step tries again.
	 */
	async #rewrite(): Promise<void> {
		const { raft, applier } = this;
		if (applier.currentSnapshot() === undefined) return;

		this.#isReplacingLog = true;
		try {
			await applier.idle();
			// More entries may have been committed while we waited for a snapshot to finish. They must be applied first.
			const head = applier.currentSnapshot()?.head;
			if (head === undefined) return;

			// Write only the entries that were stored before. The log in memory can be shorter than the stored one if a new
			// leader has just truncated it, so take the lower of the two last indexes.
			const lastIndex = Math.min(this.#store.lastIndex, raft.lastIndex);
			const entries = Array.from({ length: lastIndex - head.index }, (_, offset) => {
				const entry = raft.entryAt(head.index + 1 + offset);
				assert(entry !== undefined, "entries that are not applied are in memory");
				return entry;
			});

			// The state cannot change until this finishes, so every attempt writes the same data.
			await this.fullDisk.write(() =>
				this.#store.rewrite(raft.hardState, head, this.#options.machine.snapshot(), entries),
			);
			raft.snapshotTaken(head, Math.min(head.index, raft.compactedIndex));
			this.#rewriteDue = false;
		} finally {
			this.#isReplacingLog = false;
			this.scheduleStep();
		}
	}

	#handleOutputs(outputs: readonly Output[]): void {
		for (const output of outputs) {
			switch (output.kind) {
				case "call":
					void this.#call(output.call);
					break;
				case "answer":
					(output.token as IncomingRequest).reply(output.response);
					break;
				case "install":
					void this.#receive(output.token as IncomingRequest, output.request);
					break;
				case "verified":
					this.applier.whenApplied(output.readIndex, output.token as Waiter);
					break;
				case "not-leader":
					(output.token as Waiter).reject(noLeader());
					break;
				case "transferred":
					if (output.success) (output.token as Waiter).resolve();
					else (output.token as Waiter).reject(transferFailed());
			}
		}
	}

	/**
	 * Sends a call and passes the reply to the core. Never throws: any error is reported to the core as a failed call.
	 */
	async #call(call: Call): Promise<void> {
		let response: Response | undefined;
		try {
			response = await this.#send(call);
		} catch (error) {
			if (!(error instanceof DiscoError)) this.#reportUnexpected("send a Raft request", error);
		}

		if (!this.#running) return;
		this.#runOrFail(() => {
			this.#tick();
			if (response === undefined) this.raft.callFailed(call.id);
			else this.raft.callReplied(call.id, response);
		});
		this.scheduleStep();
	}

	async #send(call: Call): Promise<Response | undefined> {
		const { transport } = this.#options;
		if (call.request.kind !== "snapshot") return transport.call(call);
		const snapshot = await this.#snapshotToSend(call.request.snapshot.index);
		if (snapshot === undefined) return undefined;
		return transport.call(call, createStateStream(snapshot));
	}

	/**
	 * Loads a snapshot for a follower. Returns undefined if a newer snapshot has replaced it, or if it is damaged. A
	 * damaged snapshot is replaced with a new one, which the follower receives instead.
	 */
	async #snapshotToSend(index: number): Promise<StoredSnapshot | undefined> {
		try {
			return await this.#store.snapshot(index);
		} catch (error) {
			if (errorCode(error) !== "LOG_CORRUPT") throw error;
			this.#options.onRepaired?.(
				`taking a new snapshot, because the stored snapshot is damaged: ${errorMessage(error)}`,
			);
			this.raft.replaceSnapshot();
			return undefined;
		}
	}

	/** Receives a snapshot from the leader. A second snapshot that arrives in the meantime is rejected. Never throws. */
	async #receive(incoming: IncomingRequest, request: SnapshotRequest): Promise<void> {
		const wasReceiving = this.#isReceivingSnapshot;
		this.#isReceivingSnapshot = true;

		try {
			if (wasReceiving || incoming.state === undefined)
				throw new DiscoError("SNAPSHOT_BUSY", "another snapshot is already being received");
			const { pieces, indexOffset } = await receiveState(incoming.state);
			this.#receivedSnapshot = { incoming, request, head: { ...request.snapshot, indexOffset }, pieces };
		} catch (error) {
			if (!(error instanceof DiscoError)) this.#reportUnexpected("receive a snapshot from the leader", error);
			this.#isReceivingSnapshot = wasReceiving;
			if (this.#running) this.#runOrFail(() => this.raft.installFailed(incoming));
		}
		this.scheduleStep();
	}

	/**
	 * Replaces the state and the log with a snapshot. The state machine restores it before it is written to the disk,
	 * because a snapshot that cannot be read must not replace the stored one.
	 */
	async #install({ incoming, request, head, pieces }: ReceivedSnapshot): Promise<void> {
		this.#isReplacingLog = true;
		try {
			await this.applier.idle();
			if (!this.#running || !this.raft.stillNeeded(incoming, request)) return;

			try {
				await this.#options.machine.restore(paced(pieces, createYielder(this.#options.clock)));
			} catch (error) {
				if (isNewerData(error)) throw error;
				this.#reportUnexpected("restore a snapshot from the leader", error);
				this.raft.installFailed(incoming);
				return;
			}

			await this.fullDisk.write(() => this.#store.installSnapshot(head, pieces));
			if (!this.#running) return;
			this.raft.onSnapshotInstalled(incoming, request);
			this.applier.onSnapshotInstalled(head);
		} finally {
			this.#isReplacingLog = false;
		}
	}

	/** Sets the timer for the next step, unless it is already set to fire by `dueMs`. */
	#setTimer(dueMs: number): void {
		if (!this.#running || (this.#timer !== undefined && this.#timer.dueMs <= dueMs)) return;
		this.#timer?.timer.cancel();

		const delayMs = Math.max(0, dueMs - this.#options.clock.monotonicMs());
		const timer = this.#options.clock.after(delayMs, () => {
			this.#timer = undefined;
			this.scheduleStep();
		});
		this.#timer = { timer, dueMs };
		this.#timerDueAtMs = dueMs;
	}

	#reportUnexpected(step: string, error: unknown): void {
		const text = `${step}: ${errorMessage(error)}`;
		if (!this.#running || text === this.#lastUnexpectedError) return;

		this.#lastUnexpectedError = text;
		this.#options.onUnexpectedError?.(step, error);
	}

	/** Runs `action`, and stops the loop permanently if it throws. */
	#runOrFail(action: () => void): void {
		try {
			action();
		} catch (error) {
			this.#fail(error);
		}
	}

	#fail(error: unknown): void {
		if (!this.#running) return;
		this.#running = false;
		this.#timer?.timer.cancel();
		const failure = logFailed(this.#options.dir, error);
		this.#onStep(failure);
		this.#options.onFailed?.(failure);
	}
}
