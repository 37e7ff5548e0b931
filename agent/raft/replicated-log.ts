/**
 * A durable, ordered log of commands that all servers agree on. The state machine and the endpoints use only this
 * interface. The code that creates the log chooses the implementation: Raft, etcd, or `MemoryLog` for `-dev`.
 *
 * The methods fail with these `DiscoError` codes:
 * - `LOG_FAILED`: the disk failed; the log accepts nothing until a restart
 * - `LOG_CLOSED` and `ENTRY_TOO_LARGE`
 * - `LOG_BUSY` (retryable): too many proposals are waiting
 * - `LOG_UNAVAILABLE` (retryable): the disk is full, or etcd rejects writes
 * - `LOG_FULL`: the disk is full, and the outcome is unknown
 * - with several servers, `NO_LEADER` and `LEADERSHIP_LOST` (the outcome is unknown)
 */
export interface ReplicatedLog<Result> {
	/** The size of the largest command, if that is less than `entrySizeBytesMax`. */
	readonly entryBytesMax?: number;

	/**
	 * Restores the stored state into the state machine, and then accepts proposals. Fails with `LOG_CORRUPT` (the error
	 * names the file and the offset), `LOG_FORMAT_UNKNOWN` or `LOG_FAILED`.
	 */
	start(): Promise<void>;

	/**
	 * Resolves when the command is durable **and** applied on this server. `result` is the return value of the state
	 * machine.
	 */
	propose(command: Uint8Array): Promise<Committed<Result>>;

	/** Resolves if this server was the leader at some moment after the call. Reads that must be current call it first. */
	verifyLeader(): Promise<void>;

	/** Resolves with the applied index when everything that was proposed before the call is applied. */
	barrier(): Promise<number>;

	/**
	 * Replaces the state with a snapshot, which may come from another cluster. Later writes get higher indexes than any
	 * in the log or the snapshot. If the state machine cannot read the snapshot, this fails with its error and changes
	 * nothing. Resolves with the new last index once a crash can no longer bring back the previous state. Proposals wait
	 * until then.
	 */
	restore(snapshot: ForeignSnapshot): Promise<number>;

	state(): LogState;

	/** Stops accepting proposals, waits for running operations and closes the files. Idempotent. */
	close(): Promise<void>;
}

/** A snapshot to restore, such as a backup, as opposed to one that the log took of its own state. */
export interface ForeignSnapshot {
	/** Pieces of bounded size, as returned by `StateMachine.snapshot`. */
	readonly pieces: readonly Uint8Array[];
	/** The highest index in the state. */
	readonly newestIndex: number;
	/** Passed to `StateMachine.restore` on every server. Versions before data format 4 ignore it. */
	readonly options?: Uint8Array;
	/** Called between pieces to yield to the event loop, so that restoring a large state does not block it. */
	readonly yieldToEventLoop: () => Promise<void>;
}

export interface Committed<Result> {
	/** The index of the command. Indexes are positive and increasing. */
	readonly index: number;
	readonly result: Result;
}

export interface LogState {
	/**
	 * `leader`, `follower` and `candidate` are Raft's roles. `stopped`: not started yet, or closed. `failed`: stopped
	 * permanently after an error.
	 */
	readonly role: "leader" | "follower" | "candidate" | "stopped" | "failed";
	/** Whether a leader is known: this server or another. */
	readonly knownLeader: boolean;
	/**
	 * Set on a leader that has stalled for so long that another leader may have been elected. Reads that need the leader
	 * must then call `verifyLeader` first.
	 */
	readonly isLeaseOver?: boolean;
	/**
	 * Set after a restart, until the server has caught up with a leader. Its state is then older than its last contact
	 * suggests.
	 */
	readonly isOutdated?: boolean;
	/** The time from the last stored commit to this server's start. Undefined if that is unknown. */
	readonly downtimeMs?: number | undefined;
	/** Time since the last message from the leader. 0 on the leader. */
	readonly lastContactMs: number;
	readonly term: number;
	/** Index of the last stored entry. */
	readonly lastIndex: number;
	readonly appliedIndex: number;
	/** Index of the newest snapshot, or 0. */
	readonly snapshotIndex: number;
	/** Number of proposals that are still waiting for their result. */
	readonly pendingCount: number;
}

/**
 * Receives the commands of a log. All methods are deterministic: the same commands in the same order lead to the same
 * state.
 */
export interface StateMachine<Result> {
	/**
	 * Applies a command. Called once per command, in order. Any error stops the log: it means either a bug or, with the
	 * code `DATA_NEWER`, a command from a newer version.
	 */
	apply(index: number, command: Uint8Array): Result;

	/**
	 * Called after `apply`. Returns a promise if the command deferred work that would have blocked the event loop; the
	 * result of `apply` is valid either way. The log should wait for this promise before it applies the next command.
	 * Otherwise, that call to `apply` first finishes the remaining work synchronously.
	 */
	complete?(): Promise<void> | undefined;

	/**
	 * Called before `snapshot`. Returns a promise while there is deferred work that `snapshot` would have to finish
	 * synchronously, and undefined if a snapshot can be taken without blocking the event loop.
	 */
	settled?(): Promise<void> | undefined;

	/**
	 * Captures the current state and returns it as pieces of bounded size, which are created lazily. Later commands do
	 * not affect them.
	 */
	snapshot(): Iterable<Uint8Array>;

	/**
	 * Replaces the state with that of a snapshot, whose bytes may be split into pieces at any position. Changes nothing
	 * if it fails. An error with the code `DATA_NEWER` means that a newer version wrote the snapshot, so other servers
	 * may be able to read it. `options` come from `ForeignSnapshot` and can preserve parts of the current state; without
	 * them, the entire state is replaced.
	 */
	restore(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>, options?: Uint8Array): Promise<void>;

	/**
	 * Called with the new server IDs when an operator has replaced the cluster's servers (`peers.json`). `index` is the
	 * log's last index.
	 */
	serversReplaced?(index: number, serverIds: readonly string[]): void;
}

/** Maximum size of a command: a transaction of 512 KiB or the largest registration, plus some headroom. */
export const entrySizeBytesMax = 2 * 1024 * 1024;

/**
 * Limits the number of proposals waiting for the disk, so that a slow disk cannot exhaust memory. Above the limit,
 * proposals fail with `LOG_BUSY`.
 */
export const pendingProposalsMax = 16_384;

/** Limits the total size of all waiting commands. Above the limit, proposals fail with `LOG_BUSY`. */
export const pendingBytesMax = 64 * 1024 * 1024;
