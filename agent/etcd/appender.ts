import { type Clock, pause, type Random } from "../../lib/env/index.ts";
import type { DiscoError } from "../../lib/errors.ts";
import {
	type Committed,
	leadershipLost,
	logBusy,
	logUnavailable,
	noLeader,
	pendingBytesMax,
	pendingProposalsMax,
} from "../raft/index.ts";
import { type Batch, type BatchEntry, batchIdBytes } from "./batch.ts";
import type { EtcdClient } from "./client/index.ts";
import { type LogKeys, toHex } from "./layout.ts";
import type { Outcomes, Replica } from "./replica.ts";
import { writeBatch } from "./write-batch.ts";

/**
 * The maximum number of entries and bytes in a batch. The size is limited because etcd rejects requests larger than 1.5
 * MiB.
 */
const batchEntriesMax = 512;
const batchBytesMax = 1024 * 1024;

/** How long to wait before retrying a failed read. */
const retryMs = 200;

/** A caller's proposal is rejected after this long, even if its outcome is still unknown. */
const proposalTimeoutMs = 10_000;

interface Proposal<Result> {
	readonly entry: BatchEntry;
	/** Set only if the entry restores a snapshot: the highest index in that snapshot, which the log must skip past. */
	readonly newestIndex?: number | undefined;
	readonly queuedAtMs: number;
	readonly resolve: (committed: Committed<Result>) => void;
	readonly reject: (error: DiscoError) => void;
}

interface AppenderOptions<Result> {
	readonly client: EtcdClient;
	readonly keys: LogKeys;
	readonly clock: Clock;
	readonly random: Random;
	readonly replica: Replica<Result>;
	/**
	 * Called when another server has become the leader, or when the log in etcd is not the one that this leader wrote.
	 */
	readonly onOutdated: () => void;
}

/**
 * Appends the leader's proposals to the log in etcd, in batches, one batch at a time. If a batch's outcome is unknown
 * (for example, after a timeout), it is retried, and nothing else is written until the outcome is known.
 */
export class Appender<Result> {
	readonly #options: AppenderOptions<Result>;
	#queue: Proposal<Result>[] = [];
	#queueBytes = 0;
	/**
	 * The proposals of each batch that has been sent but not yet applied, by batch ID. They settle when this server
	 * applies the batch.
	 */
	readonly #sent = new Map<string, readonly Proposal<Result>[]>();
	/** ID of the batch whose outcome is unknown. */
	#inFlightId: string | undefined;
	/**
	 * The result of the newest proposal. Proposals are applied in order, so once it settles, all earlier ones have too.
	 */
	#newestProposal: Promise<unknown> | undefined;
	/** The creation revision of the `leader` key while this server may write, otherwise 0. */
	#leaderRevision = 0;
	/** The running call of `#writeQueued`, if any. */
	#writing: Promise<void> | undefined;
	#isClosed = false;

	constructor(options: AppenderOptions<Result>) {
		this.#options = options;
	}

	get pendingCount(): number {
		let count = this.#queue.length;
		for (const { length } of this.#sent.values()) count += length;
		return count;
	}

	/** Starts accepting proposals. This server must already have applied everything in the log. */
	startAccepting(leaderRevision: number): void {
		this.#leaderRevision = leaderRevision;
	}

	/** Stops accepting proposals. Those that have not been sent yet fail with `error`. */
	stopAccepting(error = noLeader()): void {
		this.#leaderRevision = 0;
		this.#queueBytes = 0;
		for (const { reject } of this.#queue.splice(0)) reject(error);
	}

	/** Resolves once all writing has finished, so that no batch has an unknown outcome. */
	async idle(): Promise<void> {
		await this.#writing;
	}

	propose(entry: BatchEntry, newestIndex?: number): Promise<Committed<Result>> {
		if (this.#leaderRevision === 0) throw noLeader();
		if (this.#queue.length >= pendingProposalsMax || this.#queueBytes + entry.data.length > pendingBytesMax)
			throw logBusy(this.#queue.length);

		const committed = new Promise<Committed<Result>>((resolve, reject) => {
			const queuedAtMs = this.#options.clock.monotonicMs();
			this.#queue.push({ entry, newestIndex, queuedAtMs, resolve, reject });
			this.#queueBytes += entry.data.length;
			this.#writing ??= this.#writeQueued();
		});

		this.#newestProposal = committed;
		return committed;
	}

	/** Resolves when everything proposed before this call has been applied or has failed. */
	async settled(): Promise<void> {
		await this.#newestProposal?.catch(() => undefined);
	}

	/** Called when the state machine has applied a batch. If this server wrote the batch, settles its proposals. */
	onBatchApplied({ id }: Batch, outcomes: Outcomes<Result>): void {
		const proposals = this.#sent.get(id);
		if (proposals === undefined) return;
		this.#sent.delete(id);

		for (const [at, { resolve, reject }] of proposals.entries()) {
			const outcome = outcomes[at];
			// An outcome without an index is an error.
			if (outcome === undefined || !("index" in outcome)) reject(outcome ?? leadershipLost());
			else resolve(outcome);
		}
	}

	/**
	 * Called when a snapshot has replaced the state. The batches that the snapshot covers will never be applied one by
	 * one, so their results are unknown and their proposals are rejected.
	 */
	onStateReloaded(): void {
		for (const id of [...this.#sent.keys()]) if (id !== this.#inFlightId) this.#rejectBatch(id, leadershipLost());
	}

	/** Rejects the proposals that have waited too long. Must be called regularly. */
	rejectOverdue(): void {
		const cutoffMs = this.#options.clock.monotonicMs() - proposalTimeoutMs;

		const inFlightId = this.#inFlightId;
		const [oldest] = this.#sent.get(inFlightId ?? "") ?? [];
		if (inFlightId !== undefined && oldest !== undefined && oldest.queuedAtMs < cutoffMs) {
			this.#rejectBatch(inFlightId, leadershipLost());
			// Keep the batch registered, without proposals, so that `#writeNext` still waits until it has been applied.
			this.#sent.set(inFlightId, []);
		}

		while ((this.#queue[0]?.queuedAtMs ?? Number.POSITIVE_INFINITY) < cutoffMs) {
			const overdue = this.#queue.shift();
			this.#queueBytes -= overdue?.entry.data.length ?? 0;
			overdue?.reject(logUnavailable("failed to write: etcd did not respond in time; try again in a moment"));
		}
	}

	close(error: DiscoError): void {
		this.#isClosed = true;
		this.stopAccepting(error);
		for (const id of [...this.#sent.keys()]) this.#rejectBatch(id, error);
	}

	#rejectBatch(id: string, error: DiscoError): void {
		const proposals = this.#sent.get(id) ?? [];
		this.#sent.delete(id);
		for (const { reject } of proposals) reject(error);
	}

	/** Writes batches until the queue is empty. Never throws. */
	async #writeQueued(): Promise<void> {
		// Wait for the current synchronous code to finish, so that all of its proposals go into the same batch.
		await undefined;
		while (this.#queue.length > 0 && this.#leaderRevision > 0) await this.#writeNext(this.#leaderRevision);
		this.#writing = undefined;
	}

	async #writeNext(leaderRevision: number): Promise<void> {
		const { replica, random, onOutdated } = this.#options;
		const expectedHead = replica.position;
		const proposals = this.#takeBatch();
		const newestIndex = proposals[0]?.newestIndex;

		// A restored snapshot brings its own indexes, so its entry gets an index above both the log's and the snapshot's.
		const lastIndex =
			newestIndex === undefined ? expectedHead.index + proposals.length : Math.max(expectedHead.index, newestIndex) + 1;
		const batch: Batch = {
			id: toHex(random.bytes(batchIdBytes)),
			previous: expectedHead.batch,
			firstIndex: expectedHead.index + 1,
			lastIndex,
			entries: proposals.map(({ entry }) => entry),
		};

		this.#sent.set(batch.id, proposals);
		this.#inFlightId = batch.id;
		const isClosed = () => this.#isClosed;
		const error = await writeBatch(this.#options, batch, { expectedHead, leaderRevision, isClosed });
		this.#inFlightId = undefined;

		if (error === undefined) {
			await replica.deliver(batch);
			// Wait until this batch itself has been applied. It is not enough for the replica's position to pass it, because
			// a snapshot may have replaced the state, even with an older one from a backup.
			while (this.#sent.has(batch.id) && this.#leaderRevision === leaderRevision) await this.#catchUp();
			// If the replica is past the batch and its callers are still waiting, a snapshot that contains the batch has
			// replaced the state, so their results are unknown.
			if (replica.position.index >= batch.lastIndex) this.#rejectBatch(batch.id, leadershipLost());
			return;
		}

		this.#rejectBatch(batch.id, error);
		// `LOG_UNAVAILABLE` means that etcd rejected the write. Any other error means that the leader or the log has
		// changed.
		if (error.code !== "LOG_UNAVAILABLE" && this.#leaderRevision === leaderRevision) onOutdated();
	}

	/**
	 * Reads the log from etcd again, to apply a batch that could not be applied before (for example, because the parts of
	 * a restored snapshot could not be read). After a failure, pauses before it returns.
	 */
	async #catchUp(): Promise<void> {
		const { replica, clock } = this.#options;
		await replica.catchUp().catch(() => pause(retryMs, clock));
	}

	/** Removes the proposals for the next batch from the queue. A restored snapshot gets a batch of its own. */
	#takeBatch(): Proposal<Result>[] {
		let sizeBytes = 0;
		let count = 0;
		for (const { entry } of this.#queue) {
			const isFull = count === batchEntriesMax || sizeBytes + entry.data.length > batchBytesMax;
			if (count > 0 && (isFull || entry.type === "restore")) break;
			sizeBytes += entry.data.length;
			count++;
			if (entry.type === "restore") break;
		}

		this.#queueBytes -= sizeBytes;
		return this.#queue.splice(0, count);
	}
}
