import { assert, DiscoError } from "../../lib/errors.ts";
import type { Entry, Position, Raft } from "./core/index.ts";
import { isNewerData, leadershipLost } from "./log-errors.ts";
import { createYielder, paced } from "./paced.ts";
import { ProgressReporter, type RecoveryProgress } from "./progress.ts";
import type { Proposals } from "./proposals.ts";
import type { RaftStore, SnapshotHead } from "./raft-store.ts";
import type { StateMachine } from "./replicated-log.ts";
import { type AssembledSnapshot, RestoreAssembler } from "./restore-entries.ts";
import { SnapshotSchedule, type SnapshotScheduleOptions } from "./snapshot-schedule.ts";

/** Number of entries that are applied before the applier yields to the event loop. */
const sliceEntriesMax = 512;
/**
 * Number of entries that stay in the log after a snapshot, so that followers that are slightly behind do not need the
 * snapshot.
 */
const trailingEntriesDefault = 10_240;
/** If the log in memory is larger than this, no such trailing entries are kept. */
const trailingBytesDefault = 64 * 1024 * 1024;

/** The delay before a failed snapshot is retried when a follower needs one. */
const snapshotRetryMs = 5_000;

/** A caller that is waiting for a log operation to finish. */
export interface Waiter {
	readonly resolve: () => void;
	readonly reject: (error: DiscoError) => void;
}

/** The entries that are applied because they were committed before the restart. */
interface Replay {
	readonly last: Position;
	/** The state before those entries, if the log has no snapshot. */
	readonly emptyState: readonly Uint8Array[];
}

interface ApplierOptions<Result> extends SnapshotScheduleOptions {
	readonly raft: Raft;
	readonly store: RaftStore;
	readonly machine: StateMachine<Result>;
	readonly proposals: Proposals<Result>;
	/** The metadata of the snapshot that the state was restored from. */
	readonly head: SnapshotHead | undefined;
	/** The newest entry that was committed before the restart. The log is applied through it without a leader. */
	readonly replayThrough: Position | undefined;
	readonly onReplayUndone?: (lastIndex: number) => void;
	readonly trailingBytes?: number;
	readonly trailingEntries?: number | undefined;
	/**
	 * Called when the applier has paused and is ready to continue. The callback must arrange another call to
	 * `applyCommitted`.
	 */
	readonly onResume: () => void;
	readonly onFailed: (error: unknown) => void;
	readonly onSnapshotFailed?: (error: unknown) => void;
	readonly onProgress?: (progress: RecoveryProgress) => void;
}

/** Applies committed entries to the state machine, in order, and writes its snapshots. */
export class Applier<Result> {
	readonly #options: ApplierOptions<Result>;
	readonly #assembler = new RestoreAssembler();
	readonly #progress: ProgressReporter;
	readonly #schedule: SnapshotSchedule;
	#appliedIndex: number;
	#indexOffset: number;
	#waits: { readonly index: number; readonly waiter: Waiter }[] = [];
	#snapshotting: Promise<void> | undefined;
	#snapshotRetryAtMs = Number.NEGATIVE_INFINITY;
	/** Set while a snapshot is being restored or a large command is still being applied. */
	#busy: Promise<void> | undefined;
	/** Set until Raft's own commit index, which restarts at the snapshot, has reached `replayThrough`. */
	#replay: Replay | undefined;

	constructor(options: ApplierOptions<Result>) {
		this.#options = options;
		this.#progress = new ProgressReporter(options.clock, options.onProgress);
		this.#schedule = new SnapshotSchedule(options);
		this.#appliedIndex = options.head?.index ?? 0;
		this.#indexOffset = options.head?.indexOffset ?? 0;

		const { replayThrough: last, head, machine } = options;
		if (last !== undefined) this.#replay = { last, emptyState: head === undefined ? [...machine.snapshot()] : [] };
	}

	/** Whether entries that were committed before the restart have yet to be applied. */
	get isReplaying(): boolean {
		return this.#replay !== undefined && this.#appliedIndex < this.#replay.last.index;
	}

	/** The log index of the last applied entry. */
	get appliedIndex(): number {
		return this.#appliedIndex;
	}

	/**
	 * The offset that is added to a log index to get the state machine's index. It grows when a snapshot with higher
	 * indexes than the log's is restored.
	 */
	get indexOffset(): number {
		return this.#indexOffset;
	}

	/**
	 * Applies the committed entries. Errors from the state machine propagate, because the log cannot continue after them.
	 */
	applyCommitted(): void {
		const { raft, clock, onResume } = this.#options;
		if (this.#busy !== undefined) return;

		const replay = this.#replay;
		if (replay !== undefined && raft.termAt(replay.last.index) !== replay.last.term) {
			this.#continueAfter(this.#undoReplay(replay));
			return;
		}
		if (replay !== undefined && raft.commitIndex >= replay.last.index) this.#replay = undefined;

		const commitIndex = this.#replay?.last.index ?? raft.commitIndex;
		for (let count = 0; this.#appliedIndex < commitIndex; count++) {
			if (count === sliceEntriesMax) {
				clock.after(0, onResume);
				break;
			}

			const entry = raft.entryAt(this.#appliedIndex + 1);
			assert(entry !== undefined, "committed entries stay in memory until they are applied");
			if (!this.#apply(entry)) {
				this.#settleWaits();
				return;
			}
		}

		if (this.#appliedIndex === commitIndex) this.#progress.done();
		else this.#progress.update({ stage: "applied", entryCount: this.#appliedIndex, totalCount: commitIndex });
		this.#settleWaits();
		this.#maybeSnapshot();
	}

	/** Resolves `waiter` when everything through `index` is applied. */
	whenApplied(index: number, waiter: Waiter): void {
		if (this.#appliedIndex >= index) waiter.resolve();
		else this.#waits.push({ index, waiter });
	}

	/** Resolves `waiter` when the entries that were committed before the restart are applied. */
	whenReplayed(waiter: Waiter): void {
		this.whenApplied(this.#replay?.last.index ?? 0, waiter);
	}

	rejectWaits(error: DiscoError): void {
		for (const { waiter } of this.#waits.splice(0)) waiter.reject(error);
	}

	/**
	 * Resolves when no snapshot is being written or restored, so that the state machine and the snapshots can be
	 * replaced.
	 */
	async idle(): Promise<void> {
		await this.#busy;
		await this.#snapshotting;
	}

	/** Called when a leader's snapshot has replaced the state. */
	onSnapshotInstalled(head: Pick<SnapshotHead, "index" | "indexOffset">): void {
		this.#replay = undefined;
		this.#appliedIndex = head.index;
		this.#indexOffset = head.indexOffset;
		this.#schedule.snapshotStarted();
		this.#assembler.abandon();
		this.#settleWaits();
	}

	/**
	 * Returns to the state from before the replay, because the leader has overwritten replayed entries. That happens only
	 * if the cluster has lost committed writes, for example in a recovery without this server.
	 */
	async #undoReplay({ last, emptyState }: Replay): Promise<void> {
		const { head, store, machine, clock, onReplayUndone } = this.#options;
		onReplayUndone?.(last.index);

		const pieces = head === undefined ? emptyState : (await store.snapshot(head.index))?.pieces;
		if (pieces === undefined) throw new DiscoError("LOG_CORRUPT", "the snapshot was deleted while the server ran");
		await machine.restore(paced(pieces, createYielder(clock)));
		this.onSnapshotInstalled(head ?? { index: 0, indexOffset: 0 });
	}

	/** Returns false if the following entries must wait until this one is finished. */
	#apply(entry: Entry): boolean {
		this.#schedule.applied(entry.data.length);
		if (entry.type === "restore") return this.#applyRestore(entry);
		// A no-op is a new leader's first entry, so a restore that the previous leader began will never be finished.
		if (entry.type === "no-op") this.#assembler.abandon();

		const index = entry.index + this.#indexOffset;
		const isCommand = entry.type === "command";
		// Only command entries have a caller that uses the result.
		const { machine, proposals } = this.#options;
		const result = isCommand ? machine.apply(index, entry.data) : (undefined as Result);
		this.#appliedIndex = entry.index;
		proposals.applied(entry.index, entry.term, { index, result });

		const completed = isCommand ? machine.complete?.() : undefined;
		if (completed !== undefined) this.#continueAfter(completed);
		return completed === undefined;
	}

	/** Suspends applying entries until `promise` resolves. */
	#continueAfter(promise: Promise<void>): void {
		this.#busy = promise.then(() => {
			this.#busy = undefined;
			this.#options.onResume();
		}, this.#options.onFailed);
	}

	/**
	 * Applies one of the entries that a restored snapshot is split into. The last one replaces the state. Returns false
	 * in that case, because the following entries must wait.
	 */
	#applyRestore(entry: Entry): boolean {
		const assembled = this.#assembler.add(entry.data);
		const markApplied = (error?: DiscoError) => {
			this.#appliedIndex = entry.index;
			const committed = { index: entry.index + this.#indexOffset, result: undefined as Result };
			this.#options.proposals.applied(entry.index, entry.term, error ?? committed);
		};

		if (assembled === undefined || assembled === "discarded") {
			// Either more entries of this snapshot follow, or its earlier entries were discarded after a change of leader. In
			// the second case, fail the proposal so that the caller does not assume that the snapshot was restored.
			markApplied(assembled === undefined ? undefined : leadershipLost());
			return true;
		}

		const restored = this.#replaceState(assembled).then(
			() => {
				// Later writes must get higher indexes than anything in the restored state.
				this.#indexOffset = Math.max(this.#indexOffset, assembled.newestIndex + 1 - entry.index);
				markApplied();
			},
			(error: unknown) => {
				// An invalid snapshot fails on every server, so the state stays the same everywhere and only the proposal
				// fails. After any other error (such as data from a newer version), other servers may have restored it, so this
				// server must stop rather than diverge.
				if (error instanceof DiscoError && !isNewerData(error)) markApplied(error);
				else this.#options.onFailed(error);
			},
		);

		this.#continueAfter(restored);
		return false;
	}

	async #replaceState({ pieces, options }: AssembledSnapshot): Promise<void> {
		await this.#snapshotting;
		const { machine, clock } = this.#options;
		// Without pauses, restoring a large state would block heartbeats long enough for the leader to lose leadership.
		await machine.restore(paced(pieces, createYielder(clock)), options);
	}

	#settleWaits(): void {
		if (this.#waits.length === 0) return;
		const due = this.#waits.filter(({ index }) => index <= this.#appliedIndex);
		this.#waits = this.#waits.filter(({ index }) => index > this.#appliedIndex);
		for (const { waiter } of due) waiter.resolve();
	}

	#maybeSnapshot(): void {
		const { raft, clock } = this.#options;
		const isNeededByFollower = raft.snapshotWanted && clock.monotonicMs() >= this.#snapshotRetryAtMs;
		const isDue = isNeededByFollower || this.#schedule.isDue;
		if (!isDue || this.#snapshotting !== undefined) return;

		const current = this.currentSnapshot();
		if (current === undefined) return;

		this.#schedule.snapshotStarted();
		this.#snapshotting = this.#takeSnapshot(current.head, current.pieces).finally(() => {
			this.#schedule.snapshotFinished();
			this.#snapshotting = undefined;
		});
	}

	/** Returns a snapshot of the current state, or undefined until all committed entries are fully applied. */
	currentSnapshot(): { readonly head: SnapshotHead; readonly pieces: Iterable<Uint8Array> } | undefined {
		const { raft, machine } = this.#options;
		const index = this.#appliedIndex;
		// A snapshot must include the cluster configuration as of its index. Raft only provides the configuration as of the
		// commit index, so the two indexes must be equal.
		const isFullyApplied = this.#busy === undefined && this.#replay === undefined && index === raft.commitIndex;
		if (!isFullyApplied || index === 0 || this.#assembler.active) return undefined;
		// The state machine returns a promise while it still has deferred work to do.
		if (machine.settled?.() !== undefined) return undefined;

		const term = raft.termAt(index);
		assert(term !== undefined, "the term of the last applied entry is known");
		const { configuration, index: configurationIndex } = raft.committedConfiguration;
		const { indexOffset } = this;
		return { head: { index, term, configuration, configurationIndex, indexOffset }, pieces: machine.snapshot() };
	}

	/** Writes a snapshot in the background. Never throws. */
	async #takeSnapshot(head: SnapshotHead, pieces: Iterable<Uint8Array>): Promise<void> {
		const { raft, store, clock, trailingEntries = trailingEntriesDefault } = this.#options;

		try {
			await store.takeSnapshot(head, pieces, () => {
				const isLogTooLarge = raft.logSizeBytes > (this.#options.trailingBytes ?? trailingBytesDefault);
				const trailingCount = isLogTooLarge ? 0 : trailingEntries;
				raft.snapshotTaken(head, Math.max(0, head.index - trailingCount));

				// Return the index through which entries may be removed from the disk. Entries after the snapshot must stay
				// there, even if `Raft.forgetApplied` has already removed them from memory.
				return Math.min(head.index, raft.compactedIndex);
			});
		} catch (error) {
			this.#snapshotRetryAtMs = clock.monotonicMs() + snapshotRetryMs;
			this.#options.onSnapshotFailed?.(error);
		}
	}
}
