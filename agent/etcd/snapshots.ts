import { InOrder } from "../../lib/async/in-order.ts";
import { type Clock, pause, type Random } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { type ForeignSnapshot, noLeader } from "../raft/index.ts";
import type { Batch } from "./batch.ts";
import type { EtcdClient, Operation } from "./client/index.ts";
import type { Term } from "./election.ts";
import { encodeRecord, type LogKeys, prefixRangeEnd, type SnapshotHead, toHex } from "./layout.ts";
import type { Replica } from "./replica.ts";
import type { RestoreEntry } from "./restore-entry.ts";
import { packIntoParts, partTimeoutMs } from "./snapshot-parts.ts";
import { rejectedWriteError } from "./write-batch.ts";

const snapshotAfterEntriesDefault = 16_384;
/** A snapshot is also taken after this many bytes of entries, regardless of their number. */
const snapshotAfterBytes = 64 * 1024 * 1024;
/**
 * Number of entries before the snapshot to keep in the log, so that a server that is slightly behind does not need the
 * snapshot.
 */
const trailingEntriesDefault = 4_096;
/** How long to wait before retrying a write that did not reach etcd. */
const retryMs = 200;
/** How long to wait before taking another snapshot after one has failed. */
const failedPauseMs = 30_000;

interface SnapshotsOptions {
	readonly client: EtcdClient;
	readonly keys: LogKeys;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	readonly replica: Pick<Replica<unknown>, "position" | "capture" | "lastRestoreIndex">;
	readonly snapshotAfterEntries?: number | undefined;
	readonly trailingEntries?: number | undefined;
	/** Returns this server's current term, if it is the leader. */
	readonly term: () => Term | undefined;
	/** Index of the newest snapshot in etcd. */
	readonly newestIndex: () => number;
}

interface UploadedParts extends Pick<RestoreEntry, "name" | "partCount"> {
	readonly sizeBytes: number;
}

/** Writes the leader's snapshots to etcd, and deletes the part of the log that they replace. */
export class Snapshots {
	readonly #options: SnapshotsOptions;
	#bytesSinceSnapshot = 0;
	/**
	 * Runs snapshots and restores one at a time, because committing a snapshot deletes the parts of all other snapshots,
	 * including one that is still being uploaded.
	 */
	readonly #tasks = new InOrder();
	#isTakingSnapshot = false;
	#retryAtMs = Number.NEGATIVE_INFINITY;
	/** Index of the last snapshot that this server has written. */
	#lastWrittenIndex = 0;

	constructor(options: SnapshotsOptions) {
		this.#options = options;
	}

	/**
	 * Called after each batch. Starts a snapshot if this server is the leader and enough has been written since the last
	 * one.
	 */
	onBatchApplied({ entries }: Batch): void {
		for (const { data } of entries) this.#bytesSinceSnapshot += data.length;

		const { replica, term, newestIndex, clock, snapshotAfterEntries = snapshotAfterEntriesDefault } = this.#options;
		const currentTerm = term();
		if (currentTerm === undefined || this.#isTakingSnapshot) return;

		const snapshotIndex = Math.max(this.#lastWrittenIndex, newestIndex());
		const hasManyEntries = replica.position.index - snapshotIndex >= snapshotAfterEntries;
		const hasManyBytes = this.#bytesSinceSnapshot >= snapshotAfterBytes;
		const wasRestored = replica.lastRestoreIndex > snapshotIndex;
		const isDue = hasManyEntries || hasManyBytes || wasRestored;
		if (!isDue || clock.monotonicMs() < this.#retryAtMs) return;

		this.#isTakingSnapshot = true;
		void this.#tasks
			.run(() => this.#takeSnapshot(currentTerm))
			.finally(() => {
				this.#isTakingSnapshot = false;
			});
	}

	/**
	 * Called when a snapshot has replaced the state. Forgets the last snapshot that this server wrote, because it may no
	 * longer exist if etcd was restored from a backup.
	 */
	onStateReloaded(): void {
		this.#lastWrittenIndex = 0;
	}

	/**
	 * Uploads a snapshot that an operator is restoring, and passes the log entry that refers to it to `append`. No other
	 * snapshot is taken in the meantime.
	 */
	restore<Value>(snapshot: ForeignSnapshot, append: (entry: RestoreEntry) => Promise<Value>): Promise<Value> {
		return this.#tasks.run(async () => {
			const term = this.#options.term();
			if (term === undefined) throw noLeader();

			const { name, partCount } = await this.#upload(snapshot.pieces, term, snapshot.yieldToEventLoop).catch(
				(error: unknown) => {
					throw errorCode(error)?.startsWith("ETCD_") ? rejectedWriteError(error) : error;
				},
			);

			const { options } = snapshot;
			return append({ name, partCount, options });
		});
	}

	/** Takes a snapshot and writes it to etcd. Never throws. */
	async #takeSnapshot(term: Term): Promise<void> {
		const { replica, logger, clock } = this.#options;
		const coveredBytes = this.#bytesSinceSnapshot;

		try {
			const { position, pieces } = await replica.capture();
			const parts = await this.#upload(pieces, term);
			await this.#commit({ ...position, ...parts }, term);
			this.#lastWrittenIndex = position.index;
			this.#bytesSinceSnapshot -= coveredBytes;
		} catch (error) {
			this.#retryAtMs = clock.monotonicMs() + failedPauseMs;
			if (errorCode(error) !== "NO_LEADER")
				logger.warn("failed to write a snapshot to etcd; trying again later", { error: errorMessage(error) });
		}
	}

	/**
	 * Writes the pieces to etcd as the parts of a snapshot with a new random name. After each part, awaits
	 * `yieldToEventLoop`, which lets other work run.
	 */
	async #upload(pieces: Iterable<Uint8Array>, term: Term, giveWay?: () => Promise<void>): Promise<UploadedParts> {
		const { random, keys, client } = this.#options;
		const name = toHex(random.bytes(8));
		let partCount = 0;
		let sizeBytes = 0;

		try {
			for (const value of packIntoParts(pieces)) {
				await this.#write([{ type: "put", key: keys.part(name, partCount), value }], term);
				partCount++;
				sizeBytes += value.length;
				await giveWay?.();
			}
		} catch (error) {
			// Delete the uploaded parts, which etcd allows even when it is out of space. If this fails, the next snapshot
			// deletes them.
			const key = keys.parts(name);
			await client
				.transact({ success: [{ type: "delete", key, rangeEnd: prefixRangeEnd(key) }] })
				.catch(() => undefined);
			throw error;
		}

		return { name, partCount, sizeBytes };
	}

	/**
	 * Makes this the newest snapshot. Deletes the parts of all other snapshots, and the log entries that it covers,
	 * except for a few trailing ones.
	 */
	async #commit(head: SnapshotHead, term: Term): Promise<void> {
		const { keys, replica, trailingEntries = trailingEntriesDefault } = this.#options;
		// Keep no trailing entries if one of them restores a snapshot, because that entry needs parts that are deleted
		// here.
		const keptEntries = replica.lastRestoreIndex > head.index - trailingEntries ? 0 : trailingEntries;
		const allPartsPrefix = keys.parts();
		const ownPartsPrefix = keys.parts(head.name);

		await this.#write(
			[
				{ type: "put", key: keys.snapshotHead, value: encodeRecord(head) },
				{ type: "delete", key: keys.batch(0), rangeEnd: keys.batch(Math.max(0, head.index - keptEntries) + 1) },
				{ type: "delete", key: allPartsPrefix, rangeEnd: ownPartsPrefix },
				{ type: "delete", key: prefixRangeEnd(ownPartsPrefix), rangeEnd: prefixRangeEnd(allPartsPrefix) },
			],
			term,
		);
	}

	/**
	 * Executes idempotent operations, retrying while etcd is unreachable. Fails with `NO_LEADER` if the term has ended,
	 * or with etcd's error if it rejects them.
	 */
	async #write(operations: readonly Operation[], { revision }: Term): Promise<void> {
		const { client, keys, clock, term } = this.#options;
		const compare = [{ key: keys.leader, createRevision: revision }];

		while (term()?.revision === revision) {
			try {
				const { succeeded } = await client.transact({ compare, success: operations }, { timeoutMs: partTimeoutMs });
				if (succeeded) return;
				throw noLeader();
			} catch (error) {
				if (!(error instanceof DiscoError) || error.code !== "ETCD_UNREACHABLE") throw error;
				await pause(retryMs, clock);
			}
		}
		throw noLeader();
	}
}
