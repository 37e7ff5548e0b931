/**
 * The durable order of all commands, on which the servers agree. Only the code that creates the log knows its implementation: Raft, etcd,
 * or `MemoryLog` for `-dev`. The state machine and the endpoints use this interface.
 *
 * The methods fail with these `DiscoError` codes: `LOG_FAILED` (the disk failed; the log accepts nothing until a restart), `LOG_CLOSED`,
 * `LOG_BUSY` (retryable: too many proposals are waiting), `LOG_UNAVAILABLE` (retryable: the disk is full, or etcd refuses writes), `LOG_FULL` (the
 * disk is full, and the outcome unknown), `ENTRY_TOO_LARGE`, and with several servers `NO_LEADER` and `LEADERSHIP_LOST` (the outcome is unknown).
 */
export interface ReplicatedLog<Result> {
	/**
	 * Restores the stored state into the state machine, and then accepts proposals. Fails with `LOG_CORRUPT` (the error names the file and
	 * the offset), `LOG_FORMAT_UNKNOWN` or `LOG_FAILED`.
	 */
	start(): Promise<void>;
	/** Resolves when the command is durable **and** applied on this server. `result` is the return value of the state machine. */
	propose(command: Uint8Array): Promise<Committed<Result>>;
	/** Resolves if this server was the leader at some moment after the call. Reads that must be current call it first. */
	verifyLeader(): Promise<void>;
	/** Resolves with the applied index when everything that was proposed before the call is applied. */
	barrier(): Promise<number>;
	/**
	 * Replaces the state with a snapshot that may come from another cluster. Later indexes are higher than those of both the log and the
	 * snapshot. If the state machine cannot read the snapshot, fails with its error and changes nothing. Resolves with the new last index
	 * when a crash can no longer bring the former state back. Proposals wait until then.
	 */
	restore(snapshot: ForeignSnapshot): Promise<number>;
	state(): LogState;
	/** Accepts no more proposals, waits for running operations and closes the files. Idempotent. */
	close(): Promise<void>;
}

export interface ForeignSnapshot {
	/** Pieces of bounded size, as returned by `StateMachine.snapshot`. */
	readonly pieces: readonly Uint8Array[];
	/** The highest index in the state. */
	readonly newestIndex: number;
	/** Passed to `StateMachine.restore` on every server. Versions before data format 4 ignore it. */
	readonly options?: Uint8Array;
	/** Called between pieces, so that restoring a large state does not block the event loop. Resolves soon. */
	readonly giveWay: () => Promise<void>;
}

export interface Committed<Result> {
	/** Index of the command: above 0 and increasing. */
	readonly index: number;
	readonly result: Result;
}

export interface LogState {
	readonly role: "leader" | "follower" | "candidate" | "stopped" | "failed";
	/** Whether a leader is known: this server or another. */
	readonly knownLeader: boolean;
	/** Set on a leader that was stalled for so long that another one may exist. Reads that need the leader must call `verifyLeader` first. */
	readonly isLeaseOver?: boolean;
	/** Time since the last message from the leader. 0 on the leader. */
	readonly lastContactMs: number;
	readonly term: number;
	/** Index of the last stored entry. */
	readonly lastIndex: number;
	readonly appliedIndex: number;
	/** Index of the newest snapshot, or 0. */
	readonly snapshotIndex: number;
	/** Number of proposals that are not decided yet. */
	readonly pendingCount: number;
}

/** Receives the commands of a log. All methods are deterministic: the same commands in the same order lead to the same state. */
export interface StateMachine<Result> {
	/**
	 * Applies a command. Called once per command, in order. An error means a bug or, with the code `DATA_NEWER`, a command of a newer version, and
	 * stops the log.
	 */
	apply(index: number, command: Uint8Array): Result;
	/**
	 * Called after `apply`, whose result is valid. Returns a promise if the command left work that would block the event loop in one piece.
	 * Commands should wait for it, but may also come earlier: then they do the rest.
	 */
	complete?(): Promise<void> | undefined;
	/** Like `complete`, for snapshots: returns a promise while a snapshot would have to do work that blocks the event loop. */
	settled?(): Promise<void> | undefined;
	/**
	 * Captures the current state and returns it as pieces of bounded size, which are created when the caller asks for them. Later commands do
	 * not change them.
	 */
	snapshot(): Iterable<Uint8Array>;
	/**
	 * Replaces the state with that of a snapshot, whose pieces may be split anywhere. Changes nothing if it fails. The code `DATA_NEWER` means that
	 * a newer version wrote the snapshot, so that other servers may be able to read it. `options` are those of a foreign snapshot; without them, the
	 * whole state is replaced.
	 */
	restore(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>, options?: Uint8Array): Promise<void>;
	/** Called when an operator has replaced the servers of the cluster (`peers.json`), with the IDs of the new ones. `index` is the last index. */
	serversReplaced?(index: number, serverIds: readonly string[]): void;
}

/** Maximum size of a command: a transaction of 512 KiB or the largest registration, with some room. */
export const entrySizeBytesMax = 2 * 1024 * 1024;

/**
 * Limits the proposals that wait for the disk, so that a slow disk does not use up the memory. Above it, proposals fail with `LOG_BUSY`.
 */
export const pendingProposalsMax = 16_384;

/** Limits the size of all waiting commands. Above it, proposals fail with `LOG_BUSY`. */
export const pendingBytesMax = 64 * 1024 * 1024;
