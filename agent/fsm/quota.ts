import { DiscoError, errorCode } from "../../lib/errors.ts";
import type { StateStore } from "../state/index.ts";
import type { Command } from "./command.ts";
import { estimateGrowth, growthUpperBound, isEssentialCommand, measureSnapshot } from "./growth.ts";

/** Commands that the cluster needs to manage itself may exceed the quota by this fraction. */
const reserveFraction = 0.1;
/**
 * Key history and tombstones may use this fraction of the quota, in addition to the quota. They do not count toward the
 * quota itself, because a delete creates them, and deleting keys must always free up space.
 */
const historyFraction = 0.25;
/** Maximum number of revisions that one command prunes. Pruning this many takes a few milliseconds. */
const prunedRevisionsMax = 4_096;
/**
 * If a write is rejected while more than this fraction of the quota is in use, the state is reported as full. With less
 * in use, a rejection only means that the write was unusually large.
 */
const fullFraction = 0.9;
/**
 * While usage stays below this fraction of the quota, a write reserves room as if it replaced no existing record. That
 * overestimates its growth, but avoids looking up the records.
 */
const roughEstimateFraction = 0.5;

export interface QuotaDependencies {
	readonly store: StateStore;
	/** Returns the current quota in bytes. */
	readonly bytesMax: () => number;
	/** Proposes one of the quota's own pruning commands, and resolves when it is applied. */
	readonly propose: (command: Command) => Promise<unknown>;
	/** Called if a pruning command fails. The next write tries again. */
	readonly onFailed: (error: unknown) => void;
	/** Resolves when all earlier log entries have been applied or discarded. */
	readonly barrier: () => Promise<unknown>;
}

/**
 * Keeps the state small enough for the servers' memory. The leader checks the quota before it proposes a command, so
 * applying the log never depends on a server's memory, and stored data can be opened regardless of its size.
 */
export class StateQuota {
	readonly #deps: QuotaDependencies;
	/** The expected growth from commands that have been admitted but not yet applied. */
	#pendingBytes = 0;
	/**
	 * The expected growth from commands whose outcome is unknown: they failed on a full disk, but may still be applied.
	 */
	#undecidedBytes = 0;
	/** The size of the state when a write was last rejected. */
	#sizeAtLastRejection = Number.POSITIVE_INFINITY;
	#isPruning = false;

	constructor(deps: QuotaDependencies) {
		this.#deps = deps;
	}

	/**
	 * The fraction of the quota that is in use. If the state is nearly full and has not shrunk since a write was
	 * rejected, it is reported as at least 1.
	 */
	get usedShare(): number {
		const { store, bytesMax } = this.#deps;
		const share = store.sizeBytes / bytesMax();
		const isRejectingWrites = share >= fullFraction && store.sizeBytes >= this.#sizeAtLastRejection;
		return isRejectingWrites ? Math.max(1, share) : share;
	}

	/** Proposes a command if the state has room for it. Fails with `STATE_FULL`, or with the error from `propose`. */
	async admit<Result>(command: Command, propose: (command: Command) => Promise<Result>): Promise<Result> {
		const { store, bytesMax } = this.#deps;
		let reservedBytes = this.#reserve(command);

		if (reservedBytes === undefined && this.#undecidedBytes > 0) {
			// The undecided commands may have been applied by now, in which case they are counted twice. Wait until their
			// outcome is known, and try again.
			await this.#deps.barrier();
			this.#undecidedBytes = 0;
			reservedBytes = this.#reserve(command);
		}

		if (reservedBytes === undefined && store.pendingSizeUpdate !== undefined) {
			// The keys of a large recursive delete are still being subtracted from the size. Wait for that, and try again.
			await store.pendingSizeUpdate;
			reservedBytes = this.#reserve(command);
		}

		if (reservedBytes === undefined) {
			this.#sizeAtLastRejection = store.sizeBytes;
			throw stateFull(
				`the state is full: it uses ${formatMebibytes(store.sizeBytes)} of its ${formatMebibytes(bytesMax())} quota, and this write does not fit; delete keys or services,`,
			);
		}

		try {
			const result = await propose(command);
			// This command was applied, so all earlier entries have been applied or discarded, and none is undecided.
			this.#undecidedBytes = 0;
			return result;
		} catch (error) {
			if (errorCode(error) === "LOG_FULL") this.#undecidedBytes += reservedBytes;
			throw error;
		} finally {
			this.#pendingBytes -= reservedBytes;
			if (!this.#isPruning && this.#isHistoryTooLarge()) void this.#pruneHistory();
		}
	}

	/** Reserves room for a command. Returns the reserved bytes, or undefined if there is not enough room. */
	#reserve(command: Command): number | undefined {
		const { store, bytesMax } = this.#deps;
		const upperBoundBytes = growthUpperBound(command);
		const usedBytes = store.sizeBytes + this.#pendingBytes + this.#undecidedBytes;
		const isFarBelowQuota = usedBytes + upperBoundBytes <= bytesMax() * roughEstimateFraction;
		const growthBytes = isFarBelowQuota ? upperBoundBytes : estimateGrowth(store, command);
		if (growthBytes === 0) return 0;

		const limitBytes = bytesMax() * (isEssentialCommand(command) ? 1 + reserveFraction : 1);
		if (usedBytes + growthBytes > limitBytes) return undefined;
		this.#pendingBytes += growthBytes;
		return growthBytes;
	}

	/**
	 * Checks that a snapshot's state fits into the quota, or is at least no larger than the current state. Fails with
	 * `STATE_FULL`, or like `decodeSnapshot`.
	 */
	async admitSnapshot(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> {
		const sizeBytes = await measureSnapshot(pieces);
		const quotaBytes = this.#deps.bytesMax();
		if (sizeBytes <= Math.max(quotaBytes * (1 + reserveFraction), this.#deps.store.sizeBytes)) return;
		throw stateFull(
			`the snapshot needs ${formatMebibytes(sizeBytes)}, but the state's quota is ${formatMebibytes(quotaBytes)};`,
		);
	}

	#isHistoryTooLarge(): boolean {
		const { store, bytesMax } = this.#deps;
		return store.historyBytes > bytesMax() * historyFraction;
	}

	/** Prunes the oldest revisions and tombstones until the rest fit. Never throws. */
	async #pruneHistory(): Promise<void> {
		const { store, bytesMax, propose, onFailed } = this.#deps;
		this.#isPruning = true;

		try {
			for (await store.settled(); this.#isHistoryTooLarge(); await store.settled()) {
				// Prune to 80% of the limit, so that pruning is not needed again soon.
				const fractionToKeep = (0.8 * bytesMax() * historyFraction) / store.historyBytes;
				const { revisions, tombstones } = store.historyCounts();
				const kept = {
					revisions: Math.max(Math.floor(revisions * fractionToKeep), revisions - prunedRevisionsMax),
					tombstones: Math.floor(tombstones * fractionToKeep),
				};
				await propose({ kind: "kv-history-rules", rules: store.kvHistoryRules(), kept });
			}
		} catch (error) {
			onFailed(error);
		}

		this.#isPruning = false;
	}
}

/**
 * Returns a `STATE_FULL` error. The general remedies are appended to `text`, so it must end with a comma or a
 * semicolon.
 */
function stateFull(text: string): DiscoError {
	return new DiscoError("STATE_FULL", `${text} give the servers more memory, or raise limits.state_max_bytes`);
}

export function formatMebibytes(bytes: number): string {
	const count = bytes / 1024 ** 2;
	return `${count < 100 ? count.toFixed(1) : Math.round(count)} MiB`;
}
