import {
	bool,
	bytes,
	float64,
	type Infer,
	i64,
	list,
	nullable,
	omitEmpty,
	recordOf,
	string,
	struct,
	u64,
	u64Exact,
} from "../../../lib/msgpack/index.ts";
import {
	autopilotMsgpack,
	checkMsgpack,
	coordinateMsgpack,
	coordinatesMsgpack,
	keyMsgpack,
	nodeMsgpack,
	queryMsgpack,
	serviceMsgpack,
	sessionMsgpack,
} from "../../structs/index.ts";
import { checkServiceNode } from "./catalog-structs.ts";
import { queryMeta, queryOptions, querySource } from "./common.ts";

// The MessagePack codecs for the RPC messages that have no file of their own, grouped by Consul's RPC service. Names
// follow Consul's structs, in which "indexed" marks a reply that carries query metadata such as the index.

const stringMap = recordOf(string);

/** KVS */

/** The author and note of a write. These fields exist only in disco. */
const origin = { Author: omitEmpty(string), Note: omitEmpty(string) };
export const kvsRequest = struct({ Datacenter: string, Op: string, DirEnt: keyMsgpack, Token: string, ...origin });
/** `MaskSecrets` exists only in disco. */
export const keyRequest = struct({ Datacenter: string, Key: string, ...queryOptions, MaskSecrets: omitEmpty(bool) });
/** `Seperator` is misspelled in Consul too. */
export const keyListRequest = struct({ Datacenter: string, Prefix: string, Seperator: string, ...queryOptions });
export const indexedDirEntries = struct({ Entries: list(keyMsgpack), ...queryMeta });
export const indexedKeyList = struct({ Keys: list(string), ...queryMeta });

/** Session */

export const sessionRequest = struct({ Datacenter: string, Op: string, Session: sessionMsgpack, Token: string });
/** The session's ID is sent in both fields, because servers before Consul 1.7 read it from `Session`. */
export const sessionSpecificRequest = struct({
	Datacenter: string,
	SessionID: string,
	Session: string,
	...queryOptions,
});
export const indexedSessions = struct({ Sessions: list(sessionMsgpack), ...queryMeta });

/** The sessions with the keys that they have locked. This message exists only in disco. Times are in milliseconds. */
export const indexedLocks = struct({
	Sessions: list(
		struct({
			ID: string,
			Name: string,
			Node: string,
			Behavior: string,
			TTL: string,
			LockDelay: i64,
			Created: i64,
			Expires: i64,
			Keys: list(string),
		}),
	),
	...queryMeta,
});

/** Coordinate */

export const coordinateUpdateRequest = struct({
	Datacenter: string,
	Node: string,
	Segment: string,
	Coord: coordinateMsgpack,
	Token: string,
});

/** The network coordinates of each datacenter's servers. */
export const datacenterCoordinates = list(
	struct({ Datacenter: string, AreaID: string, Coordinates: coordinatesMsgpack }),
);
export const indexedCoordinates = struct({ Coordinates: coordinatesMsgpack, ...queryMeta });

/** PreparedQuery */

export const queryRequest = struct({ Datacenter: string, Op: string, Query: nullable(queryMsgpack), Token: string });
export const querySpecificRequest = struct({ Datacenter: string, QueryID: string, ...queryOptions });
export const indexedQueries = struct({ Queries: list(queryMsgpack), ...queryMeta });
export const queryExecuteRequest = struct({
	Datacenter: string,
	QueryIDOrName: string,
	Limit: i64,
	Connect: bool,
	Source: querySource,
	Agent: querySource,
	...queryOptions,
});
export const queryExecuteResponse = struct({
	Service: string,
	Nodes: list(checkServiceNode),
	DNS: struct({ TTL: string }),
	Datacenter: string,
	PeerName: string,
	Failovers: i64,
	...queryMeta,
});

/** A query from another datacenter, which requests the matching instances in this one. */
export const queryExecuteRemoteRequest = struct({
	Datacenter: string,
	Query: queryMsgpack,
	Limit: i64,
	Connect: bool,
	...queryOptions,
});
export const queryExplainResponse = struct({ Query: queryMsgpack, ...queryMeta });

/** Txn: the field that is not nil determines the kind of an operation. */

const txnOperation = struct({
	KV: nullable(struct({ Verb: string, DirEnt: keyMsgpack })),
	Intention: nullable(struct({})),
	Node: nullable(struct({ Verb: string, Node: nodeMsgpack })),
	Service: nullable(struct({ Verb: string, Node: string, Service: serviceMsgpack })),
	Check: nullable(struct({ Verb: string, Check: checkMsgpack })),
	Session: nullable(struct({ Verb: string, Session: sessionMsgpack })),
});
export type WireTxnOperation = Infer<typeof txnOperation>;

const txnResult = struct({
	KV: nullable(keyMsgpack),
	Node: nullable(nodeMsgpack),
	Service: nullable(serviceMsgpack),
	Check: nullable(checkMsgpack),
});
export type WireTxnResult = Infer<typeof txnResult>;

const outcome = { Results: list(txnResult), Errors: list(struct({ OpIndex: i64, What: string })) };
export const txnRequest = struct({ Datacenter: string, Ops: list(txnOperation), Token: string });
export const txnReadRequest = struct({ Datacenter: string, Ops: list(txnOperation), ...queryOptions });
export const txnResponse = struct(outcome);
export const txnReadResponse = struct({ ...outcome, ...queryMeta });

/** Operator */

export const raftConfiguration = struct({
	Servers: list(
		struct({
			ID: string,
			Node: string,
			Address: string,
			Leader: bool,
			Voter: bool,
			ProtocolVersion: string,
			LastIndex: omitEmpty(u64),
		}),
	),
	Index: u64,
});
export const removePeerRequest = struct({ Datacenter: string, Address: string, ID: string, Token: string });
export const setAutopilotRequest = struct({ Datacenter: string, Config: autopilotMsgpack, CAS: bool, Token: string });

export const autopilotHealth = struct({
	Healthy: bool,
	FailureTolerance: i64,
	Servers: list(
		struct({
			ID: string,
			Name: string,
			Address: string,
			/** Index in `serfStatuses` (forward/families/operator.ts). */
			SerfStatus: i64,
			Version: string,
			Leader: bool,
			LastContact: i64,
			LastTerm: u64,
			LastIndex: u64,
			Healthy: bool,
			Voter: bool,
			StableSince: bytes,
		}),
	),
	/** Exists only in disco. Consul and older versions of disco skip this field. */
	LostServers: omitEmpty(
		list(
			struct({
				ID: string,
				Name: string,
				Address: string,
				FailedMs: i64,
				RemovedMs: i64,
				Services: list(string),
				Instances: i64,
			}),
		),
	),
});

const autopilotServer = struct({
	Server: struct({
		ID: string,
		Name: string,
		Address: string,
		NodeStatus: string,
		Version: string,
		Meta: stringMap,
		RaftVersion: i64,
		IsLeader: bool,
		NodeType: string,
	}),
	State: string,
	Stats: struct({ LastContact: i64, LastTerm: u64, LastIndex: u64 }),
	Health: struct({ Healthy: bool, StableSince: bytes }),
});

export const autopilotState = struct({
	Healthy: bool,
	FailureTolerance: i64,
	Servers: recordOf(autopilotServer),
	Leader: string,
	Voters: list(string),
});

/** Usage counts by datacenter. Only newer versions of Consul have this method. */
export const usage = struct({
	Usage: recordOf(
		struct({
			Services: i64,
			ServiceInstances: i64,
			ConnectServiceInstances: recordOf(i64),
			BillableServiceInstances: i64,
			Nodes: i64,
		}),
	),
	...queryMeta,
});

/** Internal */

export const eventFireRequest = struct({ Datacenter: string, Name: string, Payload: bytes, ...queryOptions });
export const eventFireResponse = struct(queryMeta);

export const keyringRequest = struct({
	Operation: string,
	Key: string,
	Datacenter: string,
	Forwarded: bool,
	RelayFactor: i64,
	LocalOnly: bool,
	...queryOptions,
});

/** One response for each gossip pool. */
export const keyringResponses = struct({
	Responses: list(
		struct({
			WAN: bool,
			Datacenter: string,
			Segment: string,
			Messages: stringMap,
			Keys: recordOf(i64),
			PrimaryKeys: recordOf(i64),
			NumNodes: i64,
			Error: string,
		}),
	),
	...queryMeta,
});

/** The following messages exist only in disco. */

const kvRevision = struct({
	Key: string,
	Index: u64,
	/** Nil if the key was deleted. */
	Value: bytes,
	Flags: u64Exact,
	TimeMs: float64,
	Author: string,
	Note: omitEmpty(string),
	Secret: omitEmpty(bool),
});
export const kvHistory = struct({ Revisions: list(kvRevision), ...queryMeta });

export const keepHistoryRequest = struct({
	Datacenter: string,
	Rules: list(struct({ Prefix: string, RevisionsMax: i64 })),
	Token: string,
});

export const kvPageRequest = struct({
	Datacenter: string,
	Prefix: string,
	Search: string,
	InValues: bool,
	After: string,
	Limit: i64,
	...queryOptions,
});

const kvPageEntry = struct({
	Name: string,
	/** Folders have only a name and a count. */
	IsFolder: bool,
	Count: i64,
	Size: i64,
	Flags: u64Exact,
	Session: string,
	ModifyIndex: u64,
	HasLine: bool,
	Line: string,
	Secret: omitEmpty(bool),
});
export type WireKvPageEntry = Infer<typeof kvPageEntry>;
/** `Next` is empty on the last page. */
export const kvPage = struct({ Entries: list(kvPageEntry), Next: string, Total: i64, ...queryMeta });

/**
 * A change to keys: `copy`, `import`, `import-secrets`, `delete`, `undo` or `rollback`. Fields that do not apply to its
 * `Kind` have their zero value.
 */
export const kvChangeRequest = struct({
	Datacenter: string,
	Kind: string,
	From: string,
	IsPrefix: bool,
	To: string,
	IsMove: bool,
	Overwrites: bool,
	Entries: list(struct({ Key: string, Value: bytes, Flags: u64Exact, Secret: omitEmpty(bool) })),
	Names: list(string),
	Index: u64,
	ExpectedIndex: omitEmpty(u64),
	IsDry: bool,
	PreviewID: string,
	Token: string,
	...origin,
});
export type WireKvChange = Infer<typeof kvChangeRequest>;

export const kvChanged = struct({
	Index: u64,
	Created: list(string),
	Changed: list(string),
	Equal: list(string),
	Deleted: list(string),
	ResultsFilteredByACLs: bool,
	/** The last three fields are set only by a dry run. */
	PreviewID: string,
	Locked: list(string),
	UndoObstacle: string,
});

/**
 * A server's report on its Raft log. `LastContact` is the time since it last heard from the leader, as a Go duration
 * string.
 */
export const raftStats = struct({ LastContact: string, LastTerm: u64, LastIndex: u64 });

/** The time of a server, in milliseconds since the Unix epoch. */
export const clock = struct({ NowMs: u64 });

/** Asks about the recoveries in a server's log. `ID` is the caller's. */
export const recoveriesRequest = struct({ ID: string });
export const recoveries = struct({ ID: string, Count: u64, ListsCaller: bool });

/** Requests a leadership transfer. An empty ID selects the most suitable follower. */
export const transferRequest = struct({ Datacenter: string, ID: string, Token: string });

/**
 * Snapshots do not use RPC. A connection carries one request and one reply. The archive follows the request (restore)
 * or the reply (save).
 */
export const snapshotRequest = struct({ Datacenter: string, Token: string, AllowStale: bool, Op: i64 });
export const snapshotOperations = { save: 0, restore: 1 } as const;
export const snapshotReply = struct({
	Error: string,
	Code: omitEmpty(string),
	Message: omitEmpty(string),
	...queryMeta,
});
