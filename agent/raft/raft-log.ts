import { DiscoError } from "../../lib/errors.ts";
import type { Waiter } from "./applier.ts";
import type { Configuration, ConfigurationChange, Peer, Request, Response } from "./core/index.ts";
import {
	assertEntrySize,
	isNewerData,
	leadershipLost,
	logBusy,
	logClosed,
	logFailed,
	logNotStarted,
	noLeader,
} from "./log-errors.ts";
import { Proposals } from "./proposals.ts";
import { RaftLoop, type RaftLoopOptions } from "./raft-loop.ts";
import type { Committed, ForeignSnapshot, LogState, ReplicatedLog } from "./replicated-log.ts";
import { encodeRestoreEntries } from "./restore-entries.ts";

/** Limits the log's size in memory while it cannot be compacted. Above this size, proposals fail with `LOG_BUSY`. */
const logBytesMax = 512 * 1024 * 1024;

export interface RaftLogOptions<Result> extends RaftLoopOptions<Result> {
	/**
	 * Called with true once this server is the leader and has applied everything committed earlier, and with false when
	 * it steps down. Other code may read the state to decide what to propose only between these two calls.
	 */
	readonly onLeading?: (leading: boolean) => void;
	/** Called when this server wins an election. It may not have applied all committed entries yet. */
	readonly onElected?: (term: number) => void;
}

/** The number of entries that may be in flight at the same time while a snapshot is being restored. */
const restoreInFlightMax = 16;

/** The cluster as this server sees it. The indexes are log indexes, not state machine indexes. */
export interface ClusterView {
	readonly leader: Peer | undefined;
	readonly configuration: Configuration;
	readonly configurationIndex: number;
	readonly commitIndex: number;
	/** On the leader: how much of the log each follower has, and how long ago it last replied. */
	readonly followers: readonly { readonly id: string; readonly matchIndex: number; readonly silentMs: number }[];
}

/**
 * A log that is replicated with Raft. Every confirmed write is durable on a quorum of voters. This class tracks the
 * callers that are waiting for results; `RaftLoop` drives the algorithm, the disk and the network.
 */
export class RaftLog<Result> implements ReplicatedLog<Result> {
	readonly #options: RaftLogOptions<Result>;
	readonly #proposals = new Proposals<Result>();
	#loop: RaftLoop<Result> | undefined;
	#failure: DiscoError | undefined;
	#closing: Promise<void> | undefined;
	/** The term in which this server is the leader, or 0. */
	#leadingTerm = 0;
	/** The last value that `onLeading` was called with. */
	#reportedLeading = false;
	#startedMs = 0;
	/** The configuration changes that are waiting to be committed. */
	#pendingChanges: { readonly index: number; readonly term: number; readonly waiter: Waiter }[] = [];

	constructor(options: RaftLogOptions<Result>) {
		this.#options = options;
	}

	/**
	 * Starts with the state of the newest snapshot, and the entries after it that this server knew to be committed. Later
	 * entries are applied when a leader is known, because only then is it certain that they are committed.
	 */
	async start(): Promise<void> {
		const { clock, dir } = this.#options;
		this.#startedMs = clock.monotonicMs();

		try {
			this.#loop = await RaftLoop.start(this.#options, {
				proposals: this.#proposals,
				onStep: (failure) => this.#onStep(failure),
			});
		} catch (error) {
			throw error instanceof DiscoError && !isNewerData(error) ? error : logFailed(dir, error);
		}

		const { applier } = this.#requireLoop();
		if (applier.isReplaying) await new Promise<void>((resolve, reject) => applier.whenReplayed({ resolve, reject }));
	}

	/**
	 * Starts a new cluster. Must be called with the same configuration on each of its servers. Returns false and does
	 * nothing on a server that has a log or has seen a term. Fails with `CONFIGURATION_INVALID`.
	 */
	bootstrap(configuration: Configuration): boolean {
		return this.#requireLoop().withCore((raft) => raft.bootstrap(configuration));
	}

	/** Handles a request from another server. `state` holds the bytes that follow a snapshot request. */
	async handle(request: Request, state?: AsyncIterable<Uint8Array>): Promise<Response> {
		const loop = this.#requireLoop();
		return new Promise((reply) => loop.handle(request, state, reply));
	}

	async propose(command: Uint8Array): Promise<Committed<Result>> {
		assertEntrySize(command);
		return await this.#propose("command", command);
	}

	async barrier(): Promise<number> {
		const { index } = await this.#propose("barrier", new Uint8Array());
		return index;
	}

	async verifyLeader(): Promise<void> {
		const loop = this.#requireLoop();
		return new Promise((resolve, reject) =>
			loop.withCore((raft) => raft.verifyLeadership({ resolve, reject } satisfies Waiter)),
		);
	}

	async restore({ yieldToEventLoop, ...snapshot }: ForeignSnapshot): Promise<number> {
		let lastIndex = 0;
		let inFlight: Promise<Committed<Result>>[] = [];
		const waitForInFlight = async () => {
			for (const { index } of await Promise.all(inFlight)) lastIndex = index;
			inFlight = [];
		};

		for (const data of encodeRestoreEntries(snapshot)) {
			const proposed = this.#propose("restore", data);
			// `waitForInFlight` reports the error later. This handler keeps it from counting as an unhandled rejection in the
			// meantime.
			proposed.catch(() => undefined);
			inFlight.push(proposed);
			if (inFlight.length === restoreInFlightMax) await waitForInFlight();
			await yieldToEventLoop();
		}

		await waitForInFlight();
		return lastIndex;
	}

	/**
	 * Changes the members of the cluster. `previousIndex` is the index of the configuration that the change is based on,
	 * or 0 for any. Resolves with the index of the change when it is committed. Fails with the errors of
	 * `core/change-configuration.ts` and with `LEADERSHIP_LOST`.
	 */
	async changeConfiguration(change: ConfigurationChange, previousIndex = 0): Promise<number> {
		const loop = this.#requireLoop();
		const index = loop.withCore((raft) => raft.changeConfiguration(change, previousIndex));
		const { term } = loop.raft;
		return new Promise((resolve, reject) => {
			this.#pendingChanges.push({ index, term, waiter: { resolve: () => resolve(index), reject } });
		});
	}

	/**
	 * Transfers leadership to `target`, or to the follower with the longest log. Resolves when that server has taken
	 * over. Fails with `TRANSFER_FAILED` or `TRANSFER_REFUSED`.
	 */
	async transferLeadership(target?: string): Promise<void> {
		const loop = this.#requireLoop();
		return new Promise((resolve, reject) =>
			loop.withCore((raft) => raft.transferLeadership(target, { resolve, reject } satisfies Waiter)),
		);
	}

	/**
	 * Rewrites the log directory if files were deleted from it, and returns their names. Does nothing unless the log is
	 * running.
	 */
	async restoreFiles(): Promise<readonly string[]> {
		return this.#loop?.isRunning === true ? this.#loop.restoreFiles() : [];
	}

	state(): LogState {
		const loop = this.#loop;
		const isRunning = loop?.isRunning === true;
		const { clock } = this.#options;
		if (loop === undefined || !isRunning) {
			const role = this.#failure === undefined ? "stopped" : "failed";
			return { ...emptyState, role, lastContactMs: clock.monotonicMs() - this.#startedMs };
		}

		const { raft, applier } = loop;
		const { indexOffset } = applier;
		const leading = raft.role === "leader";
		return {
			role: raft.role === "pre-candidate" ? "candidate" : raft.role,
			knownLeader: raft.leader !== undefined,
			isLeaseOver: raft.isLeaseOver,
			isOutdated: loop.isOutdated,
			downtimeMs: loop.downtimeMs,
			lastContactMs: leading ? 0 : clock.monotonicMs() - (raft.lastContactMs ?? this.#startedMs),
			term: raft.term,
			lastIndex: raft.lastIndex + indexOffset,
			appliedIndex: applier.appliedIndex + indexOffset,
			snapshotIndex: raft.snapshot === undefined ? 0 : raft.snapshot.index + indexOffset,
			pendingCount: this.#proposals.count,
		};
	}

	/** Whether writes are waiting for disk space. */
	get isDiskFull(): boolean {
		return this.#loop?.fullDisk.writeError !== undefined;
	}

	/** Whether this server started without a log and does not have the cluster's entries yet. */
	get isCatchingUp(): boolean {
		return this.#loop?.raft.hardState.isCatchingUp === true;
	}

	/** Whether this server has read `peers.json`, and the remaining servers have not agreed on their data yet. */
	get isRecovering(): boolean {
		return this.#loop?.raft.hardState.isRecovering === true;
	}

	cluster(): ClusterView {
		const { raft } = this.#requireLoop();
		const nowMs = this.#options.clock.monotonicMs();
		const followers = raft
			.followers()
			.map(({ id, matchIndex, lastContactMs }) => ({ id, matchIndex, silentMs: nowMs - lastContactMs }));
		const { leader, configuration, configurationIndex, commitIndex } = raft;
		return { leader, configuration, configurationIndex, commitIndex, followers };
	}

	/** Returns the term of an entry that is still in memory. Used by simulations. */
	termAt(index: number): number | undefined {
		return this.#loop?.raft.termAt(index);
	}

	close(): Promise<void> {
		this.#closing ??= this.#close();
		return this.#closing;
	}

	async #close(): Promise<void> {
		const closed = this.#loop?.close();
		this.#rejectAll(logClosed());
		await closed;
	}

	async #propose(type: "command" | "barrier" | "restore", data: Uint8Array): Promise<Committed<Result>> {
		const loop = this.#requireLoop();
		const { writeError } = loop.fullDisk;
		if (writeError !== undefined) throw writeError;
		if (!this.#proposals.hasRoom(data.length) || loop.raft.logSizeBytes > logBytesMax)
			throw logBusy(this.#proposals.count);

		const index = loop.propose(type, data);
		const { term } = loop.raft;
		// `return await` is deliberate: returning the promise itself would take three microtasks instead of one.
		return await new Promise((resolve, reject) => {
			this.#proposals.add({ index, term, sizeBytes: data.length, resolve, reject });
		});
	}

	/**
	 * Reacts to what the loop's last step changed: a failure, committed configuration changes, and gained or lost
	 * leadership.
	 */
	#onStep(failure: DiscoError | undefined): void {
		if (failure !== undefined) {
			this.#failure = failure;
			this.#rejectAll(failure);
			this.#leadingTerm = 0;
			this.#notifyLeading(false);
			return;
		}

		const raft = this.#loop?.raft;
		if (raft === undefined) return;
		this.#settleChanges(raft.commitIndex);

		const leadingTerm = raft.role === "leader" ? raft.term : 0;
		if (leadingTerm !== this.#leadingTerm) {
			const wasLeader = this.#leadingTerm !== 0;
			this.#leadingTerm = leadingTerm;
			if (wasLeader) {
				this.#rejectUncommitted(leadershipLost());
				this.#loop?.applier.rejectWaits(noLeader());
				this.#notifyLeading(false);
			}
			if (leadingTerm !== 0) this.#options.onElected?.(leadingTerm);
		}

		const { leadingSinceIndex } = raft;
		const applied = this.#loop?.applier.appliedIndex ?? 0;
		if (leadingSinceIndex !== undefined && applied >= leadingSinceIndex) this.#notifyLeading(true);
	}

	#notifyLeading(isLeading: boolean): void {
		if (isLeading === this.#reportedLeading) return;
		this.#reportedLeading = isLeading;
		this.#options.onLeading?.(isLeading);
	}

	#settleChanges(commitIndex: number): void {
		if (this.#pendingChanges.length === 0) return;
		const due = this.#pendingChanges.filter(({ index }) => index <= commitIndex);
		this.#pendingChanges = this.#pendingChanges.filter(({ index }) => index > commitIndex);
		for (const { index, term, waiter } of due) {
			// A different term means that another leader overwrote the entry.
			if (this.#loop?.raft.termAt(index) === term) waiter.resolve();
			else waiter.reject(leadershipLost());
		}
	}

	#rejectUncommitted(error: DiscoError): void {
		this.#proposals.rejectAll(error);
		for (const { waiter } of this.#pendingChanges.splice(0)) waiter.reject(error);
	}

	#rejectAll(error: DiscoError): void {
		this.#rejectUncommitted(error);
		this.#loop?.applier.rejectWaits(error);
	}

	#requireLoop(): RaftLoop<Result> {
		if (this.#failure !== undefined) throw this.#failure;
		if (this.#loop === undefined) throw logNotStarted();
		if (!this.#loop.isRunning) throw logClosed();
		return this.#loop;
	}
}

const emptyState: Omit<LogState, "role" | "lastContactMs"> = {
	knownLeader: false,
	term: 0,
	lastIndex: 0,
	appliedIndex: 0,
	snapshotIndex: 0,
	pendingCount: 0,
};
