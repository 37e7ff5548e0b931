import { DiscoError, errorCode } from "../../lib/errors.ts";
import type { StateStore } from "../state/index.ts";
import type { Command } from "./command.ts";
import { growthAtMost, growthOf, isUpkeep, sizeOfSnapshot } from "./growth.ts";

/** The commands that the cluster needs to manage itself may exceed the quota by this share. */
const reserveShare = 0.1;
/** The history of keys and the tombstones may use this share of the quota in addition. Deletes must free the quota, so they do not count. */
const pastShare = 0.25;
/** Limits the revisions that one command forgets, which takes some milliseconds. */
const forgottenRevisionsMax = 4_096;
/** A refusal above this share of the quota means that the state is full. Below it, the write was unusually large. */
const fullShare = 0.9;
/** Up to this share of the quota, a write reserves room as if it replaced nothing, which saves looking up its records. */
const roughShare = 0.5;

export interface QuotaDependencies {
	readonly store: StateStore;
	/** Returns the present quota in bytes. */
	readonly bytesMax: () => number;
	/** Proposes a command of the quota itself, and resolves when it is applied. */
	readonly propose: (command: Command) => Promise<unknown>;
	/** Called if such a command failed. The next write tries again. */
	readonly onFailed: (error: unknown) => void;
	/** Resolves when all earlier entries of the log are applied or gone. */
	readonly barrier: () => Promise<unknown>;
}

/**
 * Keeps the state within the memory of the servers. The leader decides before it proposes a command, so that applying the log does not depend
 * on a server's memory, and stored data opens whatever its size.
 */
export class StateQuota {
	readonly #deps: QuotaDependencies;
	/** The growth of the commands that were admitted and are not applied yet. */
	#pendingBytes = 0;
	/** The growth of the commands that failed on a full disk, but may still be applied. */
	#undecidedBytes = 0;
	#refusedAtBytes = Number.POSITIVE_INFINITY;
	#isForgetting = false;

	constructor(deps: QuotaDependencies) {
		this.#deps = deps;
	}

	/** The part of the quota that is in use. It is at least 1 while a nearly full state refuses writes. */
	get usedShare(): number {
		const { store, bytesMax } = this.#deps;
		const share = store.sizeBytes / bytesMax();
		return share >= fullShare && store.sizeBytes >= this.#refusedAtBytes ? Math.max(1, share) : share;
	}

	/** Proposes a command if the state has room for it. Fails with `STATE_FULL`, and like `propose`. */
	async admit<Result>(command: Command, propose: (command: Command) => Promise<Result>): Promise<Result> {
		const { store, bytesMax } = this.#deps;
		let reservedBytes = this.#reserve(command);
		if (reservedBytes === undefined && this.#undecidedBytes > 0) {
			// These commands may have been applied by now, and would then count twice.
			await this.#deps.barrier();
			this.#undecidedBytes = 0;
			reservedBytes = this.#reserve(command);
		}
		if (reservedBytes === undefined && store.uncounting !== undefined) {
			await store.uncounting;
			reservedBytes = this.#reserve(command);
		}
		if (reservedBytes === undefined) {
			this.#refusedAtBytes = store.sizeBytes;
			throw stateFull(
				`the state is full: it uses ${mebibytes(store.sizeBytes)} of its quota of ${mebibytes(bytesMax())}, and this write does not fit; delete keys or services,`,
			);
		}
		try {
			const result = await propose(command);
			// All earlier entries are applied or gone now.
			this.#undecidedBytes = 0;
			return result;
		} catch (error) {
			if (errorCode(error) === "LOG_FULL") this.#undecidedBytes += reservedBytes;
			throw error;
		} finally {
			this.#pendingBytes -= reservedBytes;
			if (!this.#isForgetting && this.#hasLongPast()) void this.#forgetPast();
		}
	}

	/** Reserves room for a command and returns its size, or undefined if there is not enough. */
	#reserve(command: Command): number | undefined {
		const { store, bytesMax } = this.#deps;
		const mostBytes = growthAtMost(command);
		const usedBytes = store.sizeBytes + this.#pendingBytes + this.#undecidedBytes;
		const isFarBelow = usedBytes + mostBytes <= bytesMax() * roughShare;
		const growthBytes = isFarBelow ? mostBytes : growthOf(store, command);
		if (growthBytes === 0) return 0;
		if (usedBytes + growthBytes > bytesMax() * (isUpkeep(command) ? 1 + reserveShare : 1)) return undefined;
		this.#pendingBytes += growthBytes;
		return growthBytes;
	}

	/** Fails with `STATE_FULL` if the state of a snapshot does not fit, and like `decodeSnapshot`. */
	async admitSnapshot(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> {
		const sizeBytes = await sizeOfSnapshot(pieces);
		const quotaBytes = this.#deps.bytesMax();
		if (sizeBytes <= Math.max(quotaBytes * (1 + reserveShare), this.#deps.store.sizeBytes)) return;
		throw stateFull(`the snapshot needs ${mebibytes(sizeBytes)}, but the state's quota is ${mebibytes(quotaBytes)};`);
	}

	#hasLongPast(): boolean {
		const { store, bytesMax } = this.#deps;
		return store.pastBytes > bytesMax() * pastShare;
	}

	/** Forgets the oldest revisions and tombstones until the rest fits. Never throws. */
	async #forgetPast(): Promise<void> {
		const { store, bytesMax, propose, onFailed } = this.#deps;
		this.#isForgetting = true;
		try {
			for (await store.settled(); this.#hasLongPast(); await store.settled()) {
				// Forgetting more than is needed makes these commands rare.
				const keptShare = (0.8 * bytesMax() * pastShare) / store.pastBytes;
				const { revisions, tombstones } = store.pastCounts();
				const kept = {
					revisions: Math.max(Math.floor(revisions * keptShare), revisions - forgottenRevisionsMax),
					tombstones: Math.floor(tombstones * keptShare),
				};
				await propose({ kind: "kv-history-rules", rules: store.kvHistoryRules(), kept });
			}
		} catch (error) {
			onFailed(error);
		}
		this.#isForgetting = false;
	}
}

function stateFull(text: string): DiscoError {
	return new DiscoError("STATE_FULL", `${text} give the servers more memory, or raise limits.state_max_bytes`);
}

export function mebibytes(bytes: number): string {
	const count = bytes / 1024 ** 2;
	return `${count < 100 ? count.toFixed(1) : Math.round(count)} MiB`;
}
