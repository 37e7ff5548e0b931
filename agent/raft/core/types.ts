/** A member of the cluster. Only voters count for elections and commits. The others only receive the log. */
export interface Server {
	readonly id: string;
	/** `host:port` of the server port. */
	readonly address: string;
	readonly voter: boolean;
}

export interface Configuration {
	readonly servers: readonly Server[];
}

/**
 * `command` is applied to the state machine. `no-op` is a new leader's first entry (Raft §8). `barrier` is used only to
 * wait until everything before it is applied. `configuration` changes the cluster's servers. `restore` carries part of
 * a snapshot that replaces the state.
 */
export type EntryType = "command" | "no-op" | "barrier" | "configuration" | "restore";

export interface Entry {
	readonly index: number;
	readonly term: number;
	readonly type: EntryType;
	/** The data of a command or of a part of a snapshot. Empty for other types. */
	readonly data: Uint8Array;
	/** Only set for the type `configuration`. */
	readonly configuration?: Configuration;
}

/** Describes a snapshot, which replaces all entries through `index`. */
export interface SnapshotMeta {
	readonly index: number;
	readonly term: number;
	readonly configuration: Configuration;
	readonly configurationIndex: number;
}

/** Identifies an entry in the log. */
export interface Position {
	readonly index: number;
	readonly term: number;
}

/** The values that must survive a crash in addition to the log ("persistent state" in Raft figure 2). */
export interface HardState {
	readonly term: number;
	/** ID of the server that received the vote in this term, or undefined. */
	readonly votedFor: string | undefined;
	/** Set when the server starts without a log, until it has the cluster's entries (`catch-up.ts`). */
	readonly isCatchingUp?: true;
	/** Set by `peers.json`, until this server has won an election or has the leader's snapshot (`recovery.ts`). */
	readonly isRecovering?: true;
}

/**
 * Sent by the leader. A request with no entries and only zeros in `previous` and `commitIndex` is a heartbeat, which is
 * handled without reading the log.
 */
export interface AppendRequest {
	readonly kind: "append";
	readonly term: number;
	readonly from: Peer;
	/** The position of the entry just before `entries`. The follower's log must match it. */
	readonly previous: Position;
	readonly entries: readonly Entry[];
	readonly commitIndex: number;
}

export interface VoteRequest {
	readonly kind: "vote";
	readonly term: number;
	readonly from: Peer;
	/** The position of the last entry in the candidate's log. */
	readonly last: Position;
	/**
	 * Whether the leader asked for this election. If so, voters do not reject it on the grounds that they still have a
	 * leader.
	 */
	readonly leadershipTransfer: boolean;
}

/** Asks whether the receiver would grant a vote in `term`. Changes nothing at the receiver (thesis §9.6). */
export interface PreVoteRequest {
	readonly kind: "pre-vote";
	readonly term: number;
	readonly from: Peer;
	readonly last: Position;
}

/** Announces a snapshot. The transport sends the state separately, in chunks. */
export interface SnapshotRequest {
	readonly kind: "snapshot";
	readonly term: number;
	readonly from: Peer;
	readonly snapshot: SnapshotMeta;
}

/** Asks the receiver to start an election immediately (thesis §3.10). */
export interface TimeoutNowRequest {
	readonly kind: "timeout-now";
	readonly from: Peer;
}

export type Request = AppendRequest | VoteRequest | PreVoteRequest | SnapshotRequest | TimeoutNowRequest;

export interface Peer {
	readonly id: string;
	readonly address: string;
}

/** The reply to any request. Fields that do not apply to the kind of request are 0 or false. */
export interface Response {
	readonly term: number;
	/** Append: the entries were accepted. Vote: it was granted. Snapshot: it was installed. */
	readonly success: boolean;
	/** Append: the receiver's last index. After a rejection, the leader continues from there. */
	readonly lastIndex: number;
	/** Append: the request was rejected only because the logs differ, so the leader may retry immediately. */
	readonly noRetryBackoff: boolean;
	/**
	 * ID of the server that replied, if the transport knows it. It can differ from the target's ID if another server now
	 * runs at that address.
	 */
	readonly from?: string;
	/** Vote: the voter may have lost entries that it once confirmed. */
	readonly isCatchingUp?: true;
}

/** A request to be sent. The caller reports the outcome to `Raft.callReplied` or `Raft.callFailed`, with this ID. */
export interface Call {
	readonly id: number;
	readonly to: Peer;
	readonly request: Request;
	readonly timeoutMs: number;
}

/**
 * An action that the caller of the core must carry out. `token` is the value that the caller passed with the original
 * request.
 */
export type Output =
	/** Send a request to another server. */
	| { readonly kind: "call"; readonly call: Call }
	/** Send the reply to a request from another server. */
	| { readonly kind: "answer"; readonly token: unknown; readonly response: Response }
	/** Receive the state of the snapshot, and then call `installed` or `installFailed`. */
	| { readonly kind: "install"; readonly token: unknown; readonly request: SnapshotRequest }
	/**
	 * This server was still the leader after `verifyLeadership` was called. A read is current once everything through
	 * `readIndex` is applied (thesis §6.4).
	 */
	| { readonly kind: "verified"; readonly token: unknown; readonly readIndex: number }
	/** `verifyLeadership` failed, because this server is not the leader or has stepped down. */
	| { readonly kind: "not-leader"; readonly token: unknown }
	/** A leadership transfer has ended. */
	| { readonly kind: "transferred"; readonly token: unknown; readonly success: boolean };

/** Changes that must be durable before the caller acts on `outputs`. */
export interface Batch {
	readonly hardState: HardState | undefined;
	/** In ascending order. They replace all stored entries from their first index onward. */
	readonly entries: readonly Entry[];
	/** Written after the entries are durable, to record that the server has caught up. */
	readonly hardStateAfter: HardState | undefined;
	readonly outputs: readonly Output[];
}

/**
 * A `pre-candidate` is asking for pre-votes. It becomes a `candidate`, with a higher term, once a quorum has granted
 * them.
 */
export type Role = "follower" | "pre-candidate" | "candidate" | "leader";
