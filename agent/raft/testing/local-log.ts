import type { Disk, Random } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { snapshotPath } from "../log-directory.ts";
import { assertEntrySize, logBusy, logClosed, logFailed, logNotStarted } from "../log-errors.ts";
import { paced } from "../paced.ts";
import { recoverLocalLog } from "../recover.ts";
import {
	type Committed,
	type ForeignSnapshot,
	type LogState,
	pendingBytesMax,
	pendingProposalsMax,
	type ReplicatedLog,
	type StateMachine,
} from "../replicated-log.ts";
import type { LogEntry } from "../segment-format.ts";
import type { SegmentWriter } from "../segment-writer.ts";
import { writeSnapshot } from "../snapshot-file.ts";

/**
 * Limits the size of a batch, because a batch is applied without a pause. Applying this many entries takes a few
 * milliseconds.
 */
const batchEntriesMax = 512;
const batchBytesMax = 4 * 1024 * 1024;

export interface LocalLogOptions<Result> {
	readonly disk: Disk;
	/** The log directory, usually `DATA_DIR/raft`. */
	readonly dir: string;
	readonly random: Random;
	readonly machine: StateMachine<Result>;
	/**
	 * Takes a snapshot after this many entries (default 16,384) or bytes of entries (default 64 MiB), whichever comes
	 * first.
	 */
	readonly snapshotAfterEntries?: number;
	readonly snapshotAfterBytes?: number;
	/** Called once, when the log stops because the disk or the state machine failed. */
	readonly onFailed?: (error: DiscoError) => void;
	/** Called when a snapshot could not be written. The log continues, but it cannot be compacted. */
	readonly onSnapshotFailed?: (error: unknown) => void;
}

/**
 * A command that is waiting to be stored and applied. If `command` is undefined, this is a barrier, which only waits
 * for the commands before it.
 */
interface Pending<Result> {
	readonly command: Uint8Array | undefined;
	readonly resolve: (committed: Committed<Result> | number) => void;
	readonly reject: (error: DiscoError) => void;
}

/**
 * The single-server log of older versions. Tests use it to create directories with the previous layout and then upgrade
 * them (`upgrade-local.ts`). Proposals that arrive while the disk is busy are appended and synced together, then
 * applied, then confirmed, so that confirmed commands survive a crash. After a disk failure, the log accepts nothing.
 */
export class LocalLog<Result> implements ReplicatedLog<Result> {
	readonly #options: LocalLogOptions<Result>;
	readonly #pending: Pending<Result>[] = [];
	#pendingBytes = 0;
	/** `stopped`: not started yet, or closed. `leader`: running. `failed`: the disk or the state machine failed. */
	#role: "stopped" | "leader" | "failed" = "stopped";
	#started = false;
	#failure: DiscoError | undefined;
	#writer: SegmentWriter | undefined;
	/** Set while proposals are being stored and applied, or a snapshot is being restored. */
	#processing: Promise<void> | undefined;
	#snapshotting: Promise<void> | undefined;
	#closing: Promise<void> | undefined;
	#term = 0;
	#lastIndex = 0;
	#appliedIndex = 0;
	#snapshotIndex = 0;
	#entriesSinceSnapshot = 0;
	#bytesSinceSnapshot = 0;

	constructor(options: LocalLogOptions<Result>) {
		this.#options = options;
	}

	async start(): Promise<void> {
		try {
			const recovered = await recoverLocalLog(this.#options);
			this.#writer = recovered.writer;
			this.#term = recovered.lastTerm + 1;
			this.#snapshotIndex = recovered.snapshotIndex;
			this.#entriesSinceSnapshot = recovered.entryCount;
			this.#lastIndex = recovered.lastIndex + 1;

			// After a crash, entries may be readable without having been synced. This append also syncs them, so that no
			// client reads data that a power failure could still undo.
			await this.#writer.append([
				{ type: "leader-began", term: this.#term, index: this.#lastIndex, command: new Uint8Array() },
			]);

			this.#appliedIndex = this.#lastIndex;
			this.#role = "leader";
			this.#started = true;
		} catch (error) {
			await this.#writer?.closeSegment();
			throw error instanceof DiscoError ? error : logFailed(this.#options.dir, error);
		}
	}

	propose(command: Uint8Array): Promise<Committed<Result>> {
		return this.#enqueue(command) as Promise<Committed<Result>>;
	}

	async verifyLeader(): Promise<void> {
		this.#assertRunning();
	}

	barrier(): Promise<number> {
		return this.#enqueue(undefined) as Promise<number>;
	}

	async restore(snapshot: ForeignSnapshot): Promise<number> {
		while (this.#processing !== undefined) await this.#processing;
		this.#assertRunning();

		const restoring = this.#restore(snapshot);
		// Mark the log as busy, so that new proposals are queued during the restore. `#resume` processes them afterwards.
		this.#processing = restoring.then(
			() => this.#resume(),
			() => this.#resume(),
		);
		return restoring;
	}

	state(): LogState {
		return {
			role: this.#role,
			knownLeader: this.#role === "leader",
			lastContactMs: 0,
			term: this.#term,
			lastIndex: this.#lastIndex,
			appliedIndex: this.#appliedIndex,
			snapshotIndex: this.#snapshotIndex,
			pendingCount: this.#pending.length,
		};
	}

	close(): Promise<void> {
		this.#closing ??= this.#close();
		return this.#closing;
	}

	async #close(): Promise<void> {
		if (this.#role === "leader") this.#role = "stopped";
		await this.#processing;
		await this.#snapshotting;
		await this.#writer?.closeSegment();
	}

	async #enqueue(command: Uint8Array | undefined): Promise<Committed<Result> | number> {
		this.#assertRunning();
		if (command !== undefined) assertEntrySize(command);

		const sizeBytes = command?.length ?? 0;
		if (this.#pending.length >= pendingProposalsMax || this.#pendingBytes + sizeBytes > pendingBytesMax)
			throw logBusy(this.#pending.length);

		return new Promise((resolve, reject) => {
			this.#pending.push({ command, resolve, reject });
			this.#pendingBytes += sizeBytes;
			this.#processing ??= this.#processPending();
		});
	}

	/** Stores and applies batches until no proposals are left. Never throws. */
	async #processPending(): Promise<void> {
		// Wait for one microtask, so that the first batch includes everything that is proposed synchronously after this
		// call.
		await undefined;

		while (this.#pending.length > 0 && this.#failure === undefined) {
			const batch = this.#takeBatch();
			try {
				const entries = this.#createEntries(batch);
				if (entries.length > 0) await this.#writer?.append(entries);
				this.#applyBatch(batch);
			} catch (error) {
				this.#fail(error, batch);
			}
		}

		this.#processing = undefined;
	}

	async #resume(): Promise<void> {
		this.#processing = undefined;
		if (this.#pending.length > 0) this.#processing = this.#processPending();
	}

	/**
	 * Restores the state and writes it as a snapshot. If a crash leaves older segments behind, the next start ignores
	 * them, because the snapshot has a higher index.
	 */
	async #restore({ pieces, newestIndex, yieldToEventLoop }: ForeignSnapshot): Promise<number> {
		const { disk, dir, machine } = this.#options;
		await this.#snapshotting;
		await machine.restore(paced(pieces, yieldToEventLoop));

		const head = { index: Math.max(this.#lastIndex, newestIndex) + 1, term: this.#term };
		const previous = this.#snapshotIndex;
		try {
			this.#writer?.finishSegment();
			await writeSnapshot(disk, snapshotPath(dir, head.index), head, pieces);
			if (previous > 0) await disk.remove(snapshotPath(dir, previous));
			await this.#writer?.removeThrough(head.index);
		} catch (error) {
			// The new state is already in memory, but the disk may still have the old one, so the log must stop.
			this.#fail(error, []);
			throw this.#failure ?? error;
		}

		this.#lastIndex = head.index;
		this.#appliedIndex = head.index;
		this.#snapshotIndex = head.index;
		this.#entriesSinceSnapshot = 0;
		this.#bytesSinceSnapshot = 0;
		return head.index;
	}

	#takeBatch(): Pending<Result>[] {
		let sizeBytes = 0;
		let count = 0;
		for (const { command } of this.#pending) {
			const added = command?.length ?? 0;
			if (count === batchEntriesMax || (count > 0 && sizeBytes + added > batchBytesMax)) break;
			sizeBytes += added;
			count++;
		}

		this.#pendingBytes -= sizeBytes;
		this.#bytesSinceSnapshot += sizeBytes;
		return this.#pending.splice(0, count);
	}

	#createEntries(batch: readonly Pending<Result>[]): LogEntry[] {
		const entries: LogEntry[] = [];
		for (const { command } of batch)
			if (command !== undefined) entries.push({ type: "command", term: this.#term, index: ++this.#lastIndex, command });
		return entries;
	}

	/**
	 * Applies a batch. Each command is confirmed and removed from `batch` as soon as it is applied, so that if a later
	 * one fails, only the remaining commands are rejected.
	 */
	#applyBatch(batch: Pending<Result>[]): void {
		for (let next = batch[0]; next !== undefined; next = batch[0]) {
			if (next.command === undefined) next.resolve(this.#appliedIndex);
			else {
				const index = this.#appliedIndex + 1;
				const result = this.#options.machine.apply(index, next.command);
				this.#appliedIndex = index;
				this.#entriesSinceSnapshot++;
				next.resolve({ index, result });
			}
			batch.shift();
		}

		this.#maybeSnapshot();
	}

	#fail(error: unknown, batch: readonly Pending<Result>[]): void {
		const failure = logFailed(this.#options.dir, error);
		this.#failure = failure;
		this.#role = "failed";
		for (const { reject } of [...batch, ...this.#pending.splice(0)]) reject(failure);
		this.#pendingBytes = 0;
		this.#options.onFailed?.(failure);
	}

	#maybeSnapshot(): void {
		const { snapshotAfterEntries = 16_384, snapshotAfterBytes = 64 * 1024 * 1024 } = this.#options;
		const due = this.#entriesSinceSnapshot >= snapshotAfterEntries || this.#bytesSinceSnapshot >= snapshotAfterBytes;
		if (!due || this.#snapshotting !== undefined || this.#role !== "leader") return;

		this.#entriesSinceSnapshot = 0;
		this.#bytesSinceSnapshot = 0;

		const head = { index: this.#appliedIndex, term: this.#term };
		const pieces = this.#options.machine.snapshot();
		this.#writer?.finishSegment();
		this.#snapshotting = this.#writeSnapshot(head, pieces).finally(() => {
			this.#snapshotting = undefined;
		});
	}

	/** Writes a snapshot in the background. Never throws. */
	async #writeSnapshot(
		head: { readonly index: number; readonly term: number },
		pieces: Iterable<Uint8Array>,
	): Promise<void> {
		const { disk, dir } = this.#options;
		const previous = this.#snapshotIndex;

		try {
			await writeSnapshot(disk, snapshotPath(dir, head.index), head, pieces);
			this.#snapshotIndex = head.index;
			if (previous > 0) await disk.remove(snapshotPath(dir, previous));
			await this.#writer?.removeThrough(head.index);
		} catch (error) {
			this.#options.onSnapshotFailed?.(error);
		}
	}

	#assertRunning(): void {
		if (this.#failure !== undefined) throw this.#failure;
		if (this.#role !== "leader") throw this.#started ? logClosed() : logNotStarted();
	}
}
