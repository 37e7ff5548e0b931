import type { Clock } from "../../lib/env/index.ts";

const afterEntriesDefault = 16_384;
const afterBytesDefault = 64 * 1024 * 1024;
/**
 * The pause after a snapshot, as a multiple of the time that the snapshot took. With 9, snapshots take at most a tenth
 * of the time. Without a pause, a large state would be written almost continuously, and the cost per write would grow
 * with its size.
 */
const pauseFactor = 9;

export interface SnapshotScheduleOptions {
	readonly clock: Clock;
	/** If set, a snapshot is due after exactly this many entries, with no pause between snapshots. */
	readonly snapshotAfterEntries?: number | undefined;
	readonly snapshotAfterBytes?: number;
}

/** Decides when the log has grown enough for the next snapshot. */
export class SnapshotSchedule {
	readonly #options: SnapshotScheduleOptions;
	#entriesSinceSnapshot = 0;
	#bytesSinceSnapshot = 0;
	#startedAtMs = 0;
	#pausedUntilMs = Number.NEGATIVE_INFINITY;

	constructor(options: SnapshotScheduleOptions) {
		this.#options = options;
	}

	get isDue(): boolean {
		const { clock, snapshotAfterEntries, snapshotAfterBytes = afterBytesDefault } = this.#options;
		if (this.#bytesSinceSnapshot >= snapshotAfterBytes) return true;
		if (snapshotAfterEntries !== undefined) return this.#entriesSinceSnapshot >= snapshotAfterEntries;
		return this.#entriesSinceSnapshot >= afterEntriesDefault && clock.monotonicMs() >= this.#pausedUntilMs;
	}

	/** Counts an applied entry of this size. */
	applied(sizeBytes: number): void {
		this.#entriesSinceSnapshot++;
		this.#bytesSinceSnapshot += sizeBytes;
	}

	/** Called when a snapshot of all applied entries is started. */
	snapshotStarted(): void {
		this.#entriesSinceSnapshot = 0;
		this.#bytesSinceSnapshot = 0;
		this.#startedAtMs = this.#options.clock.monotonicMs();
	}

	/** Called when that snapshot has been written. */
	snapshotFinished(): void {
		const nowMs = this.#options.clock.monotonicMs();
		this.#pausedUntilMs = nowMs + pauseFactor * (nowMs - this.#startedAtMs);
	}
}
