import { InOrder } from "../../lib/async/in-order.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Committed, StateMachine } from "../raft/index.ts";
import { type Batch, decodeBatch } from "./batch.ts";
import type { EtcdClient } from "./client/index.ts";
import { decodeRecord, type LogKeys, type Position, type SnapshotHead } from "./layout.ts";
import { requireHead } from "./missing-log.ts";
import { decodeRestore } from "./restore-entry.ts";
import { readParts } from "./snapshot-parts.ts";

/** Number of batches to read per call. */
const batchesPerCall = 8;
/** Deadline for reading batches. */
const readTimeoutMs = 5_000;
/** Maximum number of batches waiting to be applied. Additional ones are dropped and read again later. */
const waitingBatchesMax = 64;

/** The position of an empty log. The first entry gets index 2, as in Raft, where index 1 is an internal entry. */
export const emptyLogPosition: Position = { index: 1, batch: "0000000000000000" };

/**
 * The results of a batch, in entry order. If the state machine rejected a restored snapshot, its result is an error.
 */
export type Outcomes<Result> = readonly (Committed<Result> | DiscoError)[];

interface ReplicaOptions<Result> {
	readonly client: EtcdClient;
	readonly keys: LogKeys;
	readonly logId: () => string;
	readonly machine: StateMachine<Result>;
	readonly clock: Clock;
	/** Called after each batch that was applied. */
	readonly onApplied: (batch: Batch, outcomes: Outcomes<Result>) => void;
	/**
	 * Called when a snapshot is about to replace the state because the log does not continue from this server's position.
	 * `isOlder` means that the snapshot is not ahead of that position, which happens if etcd was restored from a backup.
	 */
	readonly onReload: (position: Position, isOlder: boolean) => void;
	/** Called when the state machine cannot apply an entry. From then on, the state no longer follows the log. */
	readonly onFailed: (error: DiscoError) => void;
}

/**
 * Applies the log in etcd to this server's state. Batches may be delivered twice, out of order, or not at all: each one
 * refers to its predecessor, and `catchUp` reads the missing ones from etcd.
 */
export class Replica<Result> {
	readonly #options: ReplicaOptions<Result>;
	/** A snapshot of the empty state. It is restored if etcd reverts to an older log that has no snapshot. */
	readonly #emptySnapshot: readonly Uint8Array[];
	#position = emptyLogPosition;
	/** Key of the last batch that was applied, or undefined if a snapshot has been loaded since. */
	#lastKey: string | undefined;
	#lastRestoreIndex = 0;
	/** Runs the tasks that use the state, one at a time. */
	readonly #tasks = new InOrder();
	#waitingCount = 0;

	constructor(options: ReplicaOptions<Result>) {
		this.#options = options;
		this.#emptySnapshot = [...options.machine.snapshot()];
	}

	/** The last entry that was applied. */
	get position(): Position {
		return this.#position;
	}

	/** Index of the newest applied entry that restores a snapshot, or 0. */
	get lastRestoreIndex(): number {
		return this.#lastRestoreIndex;
	}

	/**
	 * Applies a batch if it is next in the log. If it is not, or if that fails, a later `catchUp` applies it. Never
	 * throws.
	 */
	async deliver(batch: Batch): Promise<void> {
		if (this.#waitingCount >= waitingBatchesMax) return;
		this.#waitingCount++;
		await this.#tasks
			.run(async () => {
				this.#waitingCount--;
				if (this.#isNext(batch)) await this.#apply(batch);
			})
			.catch(() => undefined);
	}

	/** Applies everything in the log. Fails with `LOG_MISSING`, `LOG_FAILED`, or one of the client's errors. */
	catchUp(): Promise<void> {
		return this.#tasks.run(async () => {
			let isCaughtUp = false;
			while (!isCaughtUp) isCaughtUp = await this.#applyNextBatches();
		});
	}

	/** Takes a snapshot of the state between two batches, and returns it with the position that it covers. */
	capture(): Promise<{ readonly position: Position; readonly pieces: Iterable<Uint8Array> }> {
		return this.#tasks.run(async () => {
			const { machine } = this.#options;
			await machine.settled?.();
			return { position: this.#position, pieces: machine.snapshot() };
		});
	}

	#isNext({ firstIndex, previous }: Batch, position = this.#position): boolean {
		return firstIndex === position.index + 1 && previous === position.batch;
	}

	/** Reads the end of the log, and the first few batches after a position. */
	async #readBatchesAfter({ index }: Position): Promise<{ readonly head: Position; readonly next: readonly Batch[] }> {
		const { client, keys, logId } = this.#options;
		const batchRange = { key: keys.batch(index + 1), rangeEnd: keys.batchesEnd, limit: batchesPerCall };

		const {
			read: [[head] = [], batches = [], [format] = []],
		} = await client.transact(
			{
				success: [
					{ type: "get", key: keys.head },
					{ type: "get", ...batchRange },
					{ type: "get", key: keys.format },
				],
			},
			{ timeoutMs: readTimeoutMs },
		);

		return {
			head: requireHead(keys, logId(), { format, head }),
			next: batches.map(({ key, value }) => decodeBatch(key, value)),
		};
	}

	/** Fails with `LOG_CORRUPT` unless etcd has all batches from this position to the end of the log. */
	async #requireBatchesAfter(start: Position): Promise<void> {
		for (let position = start; ; ) {
			const { head, next } = await this.#readBatchesAfter(position);
			if (isSamePosition(head, position)) return;
			if (next.length === 0) throw logIncomplete(position);

			for (const batch of next) {
				if (!this.#isNext(batch, position)) throw logIncomplete(position);
				position = { index: batch.lastIndex, batch: batch.id };
			}
		}
	}

	/**
	 * Reads and applies the next few batches. Returns true if there were none, which means that the state is up to date.
	 */
	async #applyNextBatches(): Promise<boolean> {
		const { clock } = this.#options;
		const { head, next } = await this.#readBatchesAfter(this.#position);
		if (isSamePosition(head, this.#position)) return true;

		const continuesHere = next[0] !== undefined && this.#isNext(next[0]);
		if (!continuesHere) {
			await this.#reload();
			return false;
		}

		for (const batch of next) {
			// Stop at a gap. The next call then starts at the gap, and reloads the state or reports the damage.
			if (!this.#isNext(batch)) break;
			await this.#apply(batch);
			await pause(0, clock);
		}

		return false;
	}

	/**
	 * Replaces the state with the newest snapshot in etcd, because the log does not continue from this server's position.
	 */
	async #reload(): Promise<void> {
		const { client, keys, logId, onReload } = this.#options;
		const previous = this.#position;
		const { read, revision } = await client.transact({
			success: [
				{ type: "get", key: keys.snapshotHead },
				{ type: "get", key: this.#lastKey ?? keys.head },
				{ type: "get", key: keys.format },
				{ type: "get", key: keys.head },
			],
		});
		const [[snapshotKey] = [], [lastBatchKey] = [], [format] = [], [head] = []] = read;
		requireHead(keys, logId(), { format, head });

		const snapshot = snapshotKey === undefined ? undefined : decodeRecord<SnapshotHead>(snapshotKey.value);
		const { index, batch } = snapshot ?? emptyLogPosition;

		// There are two normal reasons for the gap: a newer snapshot has replaced the batches, or etcd was restored from a
		// backup, in which case it no longer has this server's last batch. If neither applies, the log is damaged.
		const hasOurLastBatch =
			this.#lastKey !== undefined &&
			lastBatchKey !== undefined &&
			decodeBatch(lastBatchKey.key, lastBatchKey.value).id === previous.batch;
		const isSnapshotCurrent = index === previous.index && batch === previous.batch;
		const isOlder = index <= previous.index;
		if (isSnapshotCurrent || (hasOurLastBatch && isOlder)) throw logIncomplete(previous);
		// A restored backup has a complete log. If keys were deleted instead, this server's state is the better copy.
		if (isOlder) await this.#requireBatchesAfter({ index, batch });

		onReload(previous, isOlder);
		const restoreError = await this.#restore(
			snapshot === undefined ? this.#emptySnapshot : readParts({ client, keys }, snapshot, revision),
		);
		if (restoreError !== undefined) throw restoreError;

		this.#position = { index, batch };
		this.#lastKey = undefined;
		this.#lastRestoreIndex = 0;
	}

	async #apply(batch: Batch): Promise<void> {
		const { machine, onApplied } = this.#options;
		const outcomes: (Committed<Result> | DiscoError)[] = [];
		let { index } = this.#position;
		let completed: Promise<void> | undefined;

		for (const { type, data } of batch.entries) {
			index++;
			// The state machine may finish a large command in the background. Wait for that before applying the next one.
			if (completed !== undefined) await completed;
			if (type === "restore") outcomes.push(await this.#applyRestore(batch.lastIndex, data));
			else outcomes.push({ index, result: this.#applyCommand(index, data) });
			completed = machine.complete?.();
		}

		this.#position = { index: batch.lastIndex, batch: batch.id };
		this.#lastKey = this.#options.keys.batch(batch.firstIndex);
		onApplied(batch, outcomes);
		await completed;
	}

	#applyCommand(index: number, command: Uint8Array): Result {
		const { machine, onFailed } = this.#options;
		try {
			return machine.apply(index, command);
		} catch (error) {
			const isNewer = errorCode(error) === "DATA_NEWER";
			const failure = new DiscoError(
				isNewer ? "DATA_NEWER" : "LOG_FAILED",
				`failed to apply entry ${index}: ${errorMessage(error)}; install the newest version of disco, and restart this server`,
				{ cause: error },
			);
			onFailed(failure);
			throw failure;
		}
	}

	async #applyRestore(index: number, data: Uint8Array): Promise<Committed<Result> | DiscoError> {
		const { client, keys } = this.#options;
		const { options, ...snapshot } = decodeRestore(data);
		const restoreError = await this.#restore(readParts({ client, keys }, snapshot), options);
		this.#lastRestoreIndex = index;
		return restoreError ?? { index, result: undefined as Result };
	}

	/**
	 * Restores the state machine from a snapshot's parts. If the state machine rejects the snapshot, returns its error
	 * instead of throwing it, because every server gets the same result. Throws the etcd client's errors if reading the
	 * parts fails; the state is then unchanged.
	 */
	async #restore(
		parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
		options?: Uint8Array,
	): Promise<DiscoError | undefined> {
		let hasReadFailed = false;

		async function* readSnapshotChunks(): AsyncGenerator<Uint8Array, void, undefined> {
			try {
				yield* parts;
			} catch (error) {
				hasReadFailed = true;
				throw error;
			}
		}

		try {
			await this.#options.machine.restore(readSnapshotChunks(), options);
			return undefined;
		} catch (error) {
			// With `DATA_NEWER`, servers with a newer version have accepted this snapshot, so this server must stop rather
			// than continue with a different state.
			if (errorCode(error) === "DATA_NEWER") this.#options.onFailed(error as DiscoError);
			else if (!hasReadFailed && error instanceof DiscoError) return error;
			throw error;
		}
	}
}

function isSamePosition(a: Position, b: Position): boolean {
	return a.index === b.index && a.batch === b.batch;
}

function logIncomplete({ index }: Position): DiscoError {
	return new DiscoError(
		"LOG_CORRUPT",
		`the log in etcd is incomplete: no batch follows entry ${index}; restore a backup of etcd`,
	);
}
