import { InOrder } from "../../lib/async/in-order.ts";
import type { Clock, Timer } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { noLeader } from "../raft/index.ts";
import { decodeBatch } from "./batch.ts";
import type { EtcdClient, KeyChange, KeyValue } from "./client/index.ts";
import type { Term } from "./election.ts";
import { decodeRecord, type LeaderRecord, type LogKeys, type Position, type SnapshotHead } from "./layout.ts";
import { requireHead } from "./missing-log.ts";
import type { Replica } from "./replica.ts";

/**
 * How often to read the log's head (the position of its last entry) and the `leader` key. This also shows whether etcd
 * is reachable.
 */
const pollIntervalMs = 1_000;
/** How long to wait before retrying after a failure. */
const retryMs = 200;

interface FollowerOptions {
	readonly client: EtcdClient;
	readonly keys: LogKeys;
	readonly logId: () => string;
	readonly leaseMs: number;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly replica: Pick<Replica<unknown>, "position" | "deliver" | "catchUp">;
	/** Returns this server's current term, if it is the leader. */
	readonly term: () => Term | undefined;
	/** Called when there is no leader. */
	readonly onNoLeader: () => void;
	/**
	 * Called with the creation revision of the `leader` key whenever a poll finds that key while this server is not the
	 * leader.
	 */
	readonly onLeader: (revision: number) => void;
	/** Called before `onNoLeader` when the leader has resigned in favour of another server. */
	readonly onSuccessor: (id: string) => void;
	/**
	 * Called on the leader when another server has taken over, or when the log in etcd is not the one that this leader
	 * wrote.
	 */
	readonly onOutdated: () => void;
	/** Called whenever a poll finds that etcd no longer has this server's log. Must not throw. */
	readonly onLogMissing: () => Promise<void>;
}

/**
 * Tracks the log and the leader in etcd, and passes new batches to the replica. A watch reports changes immediately,
 * and a poll every second finds whatever the watch missed. The leader polls too, to notice when it has been replaced.
 */
export class Follower {
	readonly #options: FollowerOptions;
	#leader: LeaderRecord | undefined;
	/**
	 * Counts the leader changes that this server learned of without polling. A poll that began before such a change is
	 * stale.
	 */
	#leaderChangeCount = 0;
	#snapshot: SnapshotHead | undefined;
	#term = 0;
	#lastIndex = 0;
	/** When the last successful poll was sent. */
	#lastContactAtMs: number;
	#isReachable = true;
	#isRefused = false;
	/** The last error that was logged. */
	#lastLoggedError = "";
	#cancelWatch: (() => void) | undefined;
	#timer: Timer | undefined;
	#isClosed = false;
	/** The poll that has not started yet. Later callers share it. */
	#nextPoll: Promise<PollResult> | undefined;
	readonly #polls = new InOrder();

	constructor(options: FollowerOptions) {
		this.#options = options;
		this.#lastContactAtMs = options.clock.monotonicMs();
	}

	/** The current leader, or undefined if this server has not seen a valid lease recently. */
	get leader(): LeaderRecord | undefined {
		return this.lastContactMs < this.#options.leaseMs + pollIntervalMs ? this.#leader : undefined;
	}

	/** The newest snapshot in etcd. */
	get snapshot(): SnapshotHead | undefined {
		return this.#snapshot;
	}

	/** The creation revision of the `leader` key in the newest known term. */
	get term(): number {
		return this.#term;
	}

	get lastIndex(): number {
		return this.#lastIndex;
	}

	/** The time that has passed since the last successful poll. */
	get lastContactMs(): number {
		return this.#options.clock.monotonicMs() - this.#lastContactAtMs;
	}

	get isReachable(): boolean {
		return this.#isReachable;
	}

	/** Whether etcd rejected the last read because of the login, the certificate or the user's role. */
	get isRefused(): boolean {
		return this.#isRefused;
	}

	start(): void {
		void this.#run();
	}

	/** Called when this server becomes the leader. It stops the watch, because a leader already knows its own batches. */
	onBecameLeader({ revision }: Term, self: LeaderRecord): void {
		this.#leaderChangeCount++;
		this.#leader = self;
		this.#term = revision;
		this.#stopWatch();
	}

	/** Called when this server stops being the leader. Polls immediately, which also restarts the watch. */
	onLostLeadership(): void {
		this.#timer?.cancel();
		void this.#run();
	}

	/**
	 * Confirms with etcd that `term` was still current at some point after this call, and applies all writes up to that
	 * point. Fails with `NO_LEADER` if the term has ended.
	 */
	async verify(term: Term): Promise<void> {
		const { replica } = this.#options;
		const { leaderRevision, head } = await this.#poll().catch((error: unknown) => {
			throw errorCode(error) === "LOG_MISSING" ? noLeader() : error;
		});
		if (leaderRevision !== term.revision) throw noLeader();
		if (head.index > replica.position.index) await replica.catchUp();
	}

	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
		this.#stopWatch();
	}

	/** Polls the leader and the log's head, reacts to them, and schedules the next run. Never throws. */
	async #run(): Promise<void> {
		const { replica, term, onNoLeader, onLeader, onOutdated } = this.#options;
		let pauseMs = pollIntervalMs;
		const appliedBeforePoll = replica.position;
		const ownTerm = term();

		try {
			const { leaderRevision, head, revision } = await this.#poll();
			// If this server's term has changed in the meantime, the result may be stale.
			if (this.#isClosed || ownTerm !== term()) return this.#runAfter(0);

			// The log in etcd is behind or differs from what this server has applied, for example after a restore of etcd.
			const hasDiverged =
				head.index < appliedBeforePoll.index ||
				(head.index === appliedBeforePoll.index && head.batch !== appliedBeforePoll.batch);
			if (ownTerm !== undefined) {
				if (hasDiverged || leaderRevision !== ownTerm.revision) onOutdated();
			} else {
				if (hasDiverged || head.index > replica.position.index) await replica.catchUp();
				if (term() === undefined) this.#startWatch(revision + 1);
				if (leaderRevision === undefined) onNoLeader();
				else onLeader(leaderRevision);
			}
		} catch (error) {
			this.#logError(error);
			if (errorCode(error) === "LOG_MISSING") this.#onLogMissing();
			pauseMs = retryMs;
		}

		this.#runAfter(pauseMs);
	}

	/** Stops following and leading, because any leader or batch that etcd has now belongs to another log. */
	#onLogMissing(): void {
		const { term, onOutdated, onLogMissing } = this.#options;
		if (this.#isClosed) return;

		this.#stopWatch();
		this.#leader = undefined;
		if (term() !== undefined) onOutdated();
		void onLogMissing();
	}

	/**
	 * Logs an error. Retryable errors are logged at the debug level. Others need an operator's attention, so they are
	 * logged as errors, but not repeatedly.
	 */
	#logError(error: unknown): void {
		const { logger } = this.#options;
		const message = errorMessage(error);
		if (error instanceof DiscoError && error.retryable)
			logger.debug("failed to follow the log in etcd; trying again", { error: message });
		else if (message !== this.#lastLoggedError) logger.error("failed to follow the log in etcd", { error: message });
		this.#lastLoggedError = message;
	}

	#runAfter(pauseMs: number): void {
		if (this.#isClosed) return;
		this.#timer?.cancel();
		this.#timer = this.#options.clock.after(pauseMs, () => void this.#run());
	}

	/**
	 * Reads the leader and the log's head at some point after this call. Callers share a poll that has not started yet,
	 * but never one that is already running, because its result could predate their call.
	 */
	#poll(): Promise<PollResult> {
		this.#nextPoll ??= this.#polls.run(() => {
			this.#nextPoll = undefined;
			return this.#read();
		});
		return this.#nextPoll;
	}

	async #read(): Promise<PollResult> {
		const { client, keys, logId, clock } = this.#options;
		const sentMs = clock.monotonicMs();
		const changeCount = this.#leaderChangeCount;

		try {
			const { read, revision } = await client.transact({
				success: [
					{ type: "get", key: keys.leader },
					{ type: "get", key: keys.head },
					{ type: "get", key: keys.snapshotHead },
					{ type: "get", key: keys.format },
				],
			});
			const [[leader] = [], [head] = [], [snapshot] = [], [format] = []] = read;

			this.#updateReachability();
			const position = requireHead(keys, logId(), { format, head });
			this.#lastContactAtMs = sentMs;
			if (changeCount === this.#leaderChangeCount) this.#updateLeader(leader);

			this.#lastIndex = position.index;
			this.#snapshot = snapshot === undefined ? undefined : decodeRecord<SnapshotHead>(snapshot.value);
			return { leaderRevision: leader?.createRevision, head: position, revision };
		} catch (error) {
			if (errorCode(error) !== "LOG_MISSING") this.#updateReachability(error);
			throw error;
		}
	}

	/** Logs when etcd becomes unreachable, and when it is reachable again. */
	#updateReachability(error?: unknown): void {
		const { logger } = this.#options;
		const isReachable = error === undefined;
		this.#isRefused = errorCode(error) === "ETCD_REFUSED";
		if (isReachable === this.#isReachable || this.#isClosed) return;

		this.#isReachable = isReachable;
		if (isReachable) logger.info("etcd is reachable again");
		else
			logger.warn(
				"failed to read from etcd; until that succeeds, this server serves only DNS queries and ?stale reads",
				{
					error: errorMessage(error),
				},
			);
	}

	#updateLeader(leaderKey: Pick<KeyValue, "value" | "createRevision"> | undefined): void {
		if (leaderKey === undefined) {
			const successor = this.#leader?.successor;
			this.#leader = undefined;
			if (successor !== undefined) this.#options.onSuccessor(successor);
			return;
		}

		this.#leader = decodeRecord<LeaderRecord>(leaderKey.value);
		this.#term = leaderKey.createRevision;
	}

	#startWatch(fromRevision: number): void {
		if (this.#cancelWatch !== undefined) return;

		const { client, keys, logger } = this.#options;
		this.#cancelWatch = client.watch(
			// `leader` sorts directly before `log/`, so one range covers both the leader and the batches.
			{ key: keys.leader, rangeEnd: keys.batchesEnd, fromRevision },
			{
				changed: (changes) => {
					try {
						for (const change of changes) this.#handleChange(change);
					} catch (error) {
						// A value could not be decoded, so another program has written under our prefix. The next poll determines
						// whether the log is damaged.
						this.#logError(error);
					}
				},
				ended: (error) => {
					logger.debug("the watch on the log has ended; opening a new one", { error: error.message });
					this.#cancelWatch = undefined;
					this.#runAfter(retryMs);
				},
			},
		);
	}

	#stopWatch(): void {
		this.#cancelWatch?.();
		this.#cancelWatch = undefined;
	}

	#handleChange({ key, value, createRevision }: KeyChange): void {
		const { keys, replica, onNoLeader } = this.#options;
		if (key === keys.leader) {
			this.#leaderChangeCount++;
			this.#updateLeader(value === undefined ? undefined : { value, createRevision });
			if (value === undefined) onNoLeader();
		} else if (value !== undefined) {
			const batch = decodeBatch(key, value);
			this.#lastIndex = Math.max(this.#lastIndex, batch.lastIndex);
			void replica.deliver(batch);
		}
	}
}

interface PollResult {
	/** The creation revision of the `leader` key, if it exists. */
	readonly leaderRevision: number | undefined;
	readonly head: Position;
	/** etcd's revision at the time of the read. */
	readonly revision: number;
}
