import type { CheckStatus } from "../../protocol/api/index.ts";

/**
 * The indexes that most stored records have. `createIndex` is the log index of the write that created the record, and
 * `modifyIndex` is the log index of the last write that changed its content.
 *
 * In this file, a `...Content` type holds the fields that a write provides, and the matching `...Record` type adds
 * these indexes. Records are frozen when they are stored and never modified: a write replaces them.
 */
export interface Indexed {
	readonly createIndex: number;
	readonly modifyIndex: number;
}

export type StringMap = Readonly<Record<string, string>>;

/** The place where a node or service runs. It is stored and returned, but has no effect. */
export interface Locality {
	readonly region: string;
	/** A part of the region, or empty. */
	readonly zone: string;
}

export interface NodeContent {
	/** UUID, or empty for a node without an agent. */
	readonly id: string;
	/** The node's name, which is case-insensitive. */
	readonly node: string;
	readonly address: string;
	readonly datacenter: string;
	/** Null if the registration omitted it, because Consul's responses distinguish null from empty. */
	readonly taggedAddresses: StringMap | null;
	readonly meta: StringMap | null;
	readonly locality?: Locality;
}

export interface NodeRecord extends NodeContent, Indexed {}

export interface ServiceAddress {
	readonly address: string;
	readonly port: number;
}

/** One port of a multi-port service. */
export interface ServicePort {
	/** Unique within the service. */
	readonly name: string;
	readonly port: number;
	/** True for exactly one port, which is also the service's `port`. */
	readonly isDefault: boolean;
}

/**
 * A part of a registration that only a service mesh uses, with the API's field names. It is stored and returned, but
 * has no effect.
 */
export type MeshFields = Readonly<Record<string, unknown>>;

/**
 * The content of a service. An optional field is absent if the registration omitted it, or if the record was written by
 * a version that did not support it.
 */
export interface ServiceContent {
	readonly id: string;
	readonly service: string;
	readonly kind: string;
	/** Tags in the order in which they were registered, including duplicates. Null if the registration had none. */
	readonly tags: readonly string[] | null;
	readonly address: string;
	readonly taggedAddresses: Readonly<Record<string, ServiceAddress>> | null;
	readonly meta: StringMap | null;
	readonly port: number;
	/** The named ports of a multi-port service. If present, the list is never empty. */
	readonly ports?: readonly ServicePort[];
	/** Path of the Unix socket on which the service listens. */
	readonly socketPath?: string;
	readonly weights: { readonly passing: number; readonly warning: number };
	readonly enableTagOverride: boolean;
	readonly locality?: Locality;
	readonly proxy?: MeshFields;
	readonly connect?: MeshFields;
}

export interface ServiceRecord extends ServiceContent, Indexed {
	/** The node's name as it was spelled in the node's registration. */
	readonly node: string;
}

export interface CheckContent {
	readonly checkId: string;
	readonly name: string;
	/**
	 * Despite the type, a check that is registered directly in the catalog may have any string as its status (see
	 * `catalog-registration.ts`). Such a check is neither passing, warning nor critical.
	 */
	readonly status: CheckStatus;
	readonly notes: string;
	readonly output: string;
	/** Empty for a node check. */
	readonly serviceId: string;
	readonly serviceName: string;
	/** Tags of the service at the time the check was written. Null if the service had none. */
	readonly serviceTags: readonly string[] | null;
	/** `http`, `tcp`, `script`, `ttl` and so on. Empty if the check was registered in the catalog without a type. */
	readonly type: string;
	/** Like `timeout`, a Go duration as the client wrote it (such as `10s`), or empty. */
	readonly interval: string;
	readonly timeout: string;
	readonly exposedPort: number;
	/**
	 * The definition, with the API's field names. Only checks that were registered directly in the catalog can have one.
	 */
	readonly definition: Readonly<Record<string, unknown>>;
}

export interface CheckRecord extends CheckContent, Indexed {
	readonly node: string;
}

export interface KvRecord extends Indexed {
	readonly key: string;
	/** An unsigned 64-bit number that is opaque to the server. */
	readonly flags: bigint;
	readonly value: Uint8Array;
	/** ID of the session that holds the lock. */
	readonly session?: string;
	/** Incremented each time a session acquires the lock. */
	readonly lockIndex: number;
	/** Marks a secret. In the state, its `value` is encrypted, and only `KvSecrets` can decrypt it. */
	readonly secret?: true;
}

/** A service instance with its node and every check that applies to it: first the node's checks, then its own. */
export interface InstanceRecord {
	readonly node: NodeRecord;
	readonly service: ServiceRecord;
	readonly checks: readonly CheckRecord[];
}

/**
 * One registration in the catalog: a node and optionally a service and checks, written in one step. It has been
 * validated: names are set, and the status is valid.
 */
export interface Registration {
	readonly node: string;
	readonly id: string;
	readonly address: string;
	readonly datacenter: string;
	readonly taggedAddresses: StringMap | null;
	readonly meta: StringMap | null;
	readonly locality?: Locality;
	/** Whether to leave the fields of an existing node unchanged. */
	readonly skipNodeUpdate: boolean;
	readonly service?: ServiceContent;
	readonly checks: readonly CheckContent[];
}

/** Identifies the records to remove: a node with everything on it, one of its services, or one check. */
export interface Deregistration {
	readonly node: string;
	readonly serviceId?: string;
	readonly checkId?: string;
}

/**
 * One change to the key-value table. `cas` (check-and-set) and `delete-cas` apply only if the key's `modifyIndex` is
 * `index`. `lock` and `unlock` also write the value. `delete-tree` deletes all keys under a prefix.
 */
export type KvWrite =
	| (KvContent & { readonly operation: "set" })
	| (KvContent & {
			readonly operation: "cas";
			/** The `modifyIndex` that the key must have (0: the key must not exist). */
			readonly index: number;
	  })
	| (KvContent & { readonly operation: "lock" | "unlock"; readonly session: string })
	| { readonly operation: "delete"; readonly key: string }
	| { readonly operation: "delete-cas"; readonly key: string; readonly index: number }
	| { readonly operation: "delete-tree"; readonly prefix: string };

/** The data that a write stores in a key. */
export interface KvContent {
	readonly key: string;
	readonly value: Uint8Array;
	readonly flags: bigint;
	/**
	 * True marks the key as a secret, and false removes the mark. A request without it keeps the mark as it is. In the
	 * log, it is true exactly if `value` is encrypted.
	 */
	readonly secret?: boolean;
}

/** Decides whether a session's keys are released or deleted when it ends. */
export type SessionBehavior = "release" | "delete";

export interface SessionContent {
	/** UUID. */
	readonly id: string;
	readonly name: string;
	readonly node: string;
	readonly behavior: SessionBehavior;
	readonly lockDelayMs: number;
	/** A Go duration as the client wrote it (such as `30s`), or empty if the session does not expire. */
	readonly ttl: string;
	/** IDs of the node's checks. The session ends when one of them becomes critical or is deregistered. */
	readonly nodeChecks: readonly string[];
	/** IDs of checks of services on that node, with the same effect. */
	readonly serviceChecks: readonly string[];
	/** Checks from the `Checks` field, which old clients send. The session is bound to them, too. */
	readonly oldChecks?: readonly string[];
	/**
	 * Creation time in milliseconds since the Unix epoch. Absent in sessions created by Consul or an older version of
	 * disco.
	 */
	readonly createdMs?: number;
}

export interface SessionRecord extends SessionContent, Indexed {}

/** The template part of a prepared query. `type` is empty if the query is not a template. */
export interface QueryTemplate {
	/** `name_prefix_match`, or empty. */
	readonly type: string;
	/** An RE2 expression that is matched against the whole requested name, or empty. */
	readonly regexp: string;
	readonly removeEmptyTags: boolean;
}

/** The datacenters that a query tries if it finds no instance in the local datacenter. */
export interface QueryFailover {
	/** Number of the nearest datacenters to try first. */
	readonly nearestN: number;
	/** Datacenters to try next, in order. */
	readonly datacenters: readonly string[] | null;
	/**
	 * Targets to try in order, instead of the two fields above. A target that is a peer cluster is stored, but never
	 * queried.
	 */
	readonly targets: readonly { readonly datacenter: string; readonly peer: string }[] | null;
}

/**
 * The service part of a prepared query. Fields are null if the definition omitted them, because Consul's responses
 * distinguish null from empty.
 */
export interface QueryService {
	readonly service: string;
	readonly failover: QueryFailover;
	/**
	 * Whether to exclude instances with any check that is not passing. Otherwise, only those with a critical check are
	 * excluded.
	 */
	readonly onlyPassing: boolean;
	readonly ignoreCheckIds: readonly string[] | null;
	/**
	 * Sorts the results by distance from a node: a node name, `_agent` (the agent that received the request) or `_ip`
	 * (the node with the client's address). Empty for random order.
	 */
	readonly near: string;
	/** Tags that an instance must have, ignoring case. A leading `!` means that the instance must not have the tag. */
	readonly tags: readonly string[] | null;
	readonly nodeMeta: StringMap | null;
	readonly serviceMeta: StringMap | null;
}

export interface PreparedQueryContent {
	/** UUID. */
	readonly id: string;
	/**
	 * The query's name, which is unique and case-insensitive, or empty if clients use its ID. For a template, this is the
	 * prefix of the names that it matches.
	 */
	readonly name: string;
	/** ID of the session that the query belongs to, or empty. The query is deleted when the session ends. */
	readonly session: string;
	readonly token: string;
	readonly template: QueryTemplate;
	readonly service: QueryService;
	/** A Go duration, or empty for the agent's default. */
	readonly dnsTtl: string;
}

export interface PreparedQueryRecord extends PreparedQueryContent, Indexed {}

/**
 * A node's network coordinate (Vivaldi algorithm), which is used to estimate round-trip times. All numbers are in
 * seconds.
 */
export interface Coordinate {
	readonly vec: readonly number[];
	readonly error: number;
	readonly adjustment: number;
	readonly height: number;
}

export interface CoordinateRecord {
	readonly node: string;
	readonly segment: string;
	readonly coordinate: Coordinate;
}

/** The autopilot settings. */
export interface AutopilotContent {
	readonly cleanupDeadServers: boolean;
	readonly lastContactThresholdMs: number;
	readonly maxTrailingLogs: number;
	readonly minQuorum: number;
	readonly serverStabilizationTimeMs: number;
	readonly redundancyZoneTag: string;
	readonly disableUpgradeMigration: boolean;
	readonly upgradeVersionTag: string;
}

export interface AutopilotRecord extends AutopilotContent, Indexed {}

/** A failed server that autopilot has removed. */
export interface LostServer {
	readonly id: string;
	readonly name: string;
	/** `host:port` of its server port. */
	readonly address: string;
	/** When the leader first saw it fail. Older versions do not record this. */
	readonly failedMs?: number;
	/** When it was removed, in milliseconds since the Unix epoch. */
	readonly removedMs: number;
	/** Names of the services that had instances on it. The list may be truncated. */
	readonly services: readonly string[];
	/** Number of these instances. */
	readonly instanceCount: number;
}

/**
 * The failed servers that autopilot has removed. The list is stored in the record with the autopilot settings, because
 * older versions tolerate additional fields there. A write that omits the list leaves it unchanged.
 */
export interface WithLostServers {
	readonly lostServers?: readonly LostServer[];
}

/** The datacenter's CA. The private key must never leave the servers, except in snapshots. */
export interface CaContent {
	/** The cluster's UUID followed by `.consul`. It is the host part of the URIs in certificates. */
	readonly trustDomain: string;
	/** The certificate. Both it and the private key are PEM-encoded. */
	readonly certificate: string;
	readonly privateKey: string;
}

export interface CaRecord extends CaContent, Indexed {}

/** Counts of the records in the catalog. */
export interface CatalogUsage {
	readonly nodes: number;
	/** Number of distinct service names. */
	readonly services: number;
	readonly instances: number;
	/** Number of service mesh instances for each service kind (such as `connect-proxy`), and for `connect-native`. */
	readonly meshInstances: Readonly<Record<string, number>>;
	/** Number of instances, excluding mesh instances and the servers' own service. */
	readonly ordinaryInstances: number;
}

/**
 * Sets how many revisions are kept for the keys under a prefix. If several rules match a key, the longest prefix wins.
 */
export interface KvHistoryRule {
	readonly prefix: string;
	/** Number of newest revisions to keep for each key (0: none). */
	readonly revisionsMax: number;
}

/** The number of key revisions and the number of tombstones. */
export interface HistoryCounts {
	readonly revisions: number;
	readonly tombstones: number;
}

/** The author and time of a write, as known to the server that received it. */
export interface WriteOrigin {
	/** Milliseconds since the Unix epoch. */
	readonly timeMs: number;
	/** Description of the token, or another name. Empty if unknown. */
	readonly author: string;
	/** The reason that the author gave for the write, if any. */
	readonly note?: string;
}

/** A previous or current state of a key. */
export interface KvRevision {
	readonly key: string;
	/** Log index of the write that led to this state. */
	readonly index: number;
	/** Undefined if the key was deleted. */
	readonly value?: Uint8Array;
	readonly flags: bigint;
	readonly timeMs: number;
	readonly author: string;
	readonly note?: string;
	/**
	 * The index of the write that replaced this state. Set only on a state that was added to the history retroactively:
	 * when a key without revisions changes, its previous state is stored along with the new one.
	 */
	readonly replacedAt?: number;
	/** See `KvRecord.secret`. */
	readonly secret?: true;
}

/**
 * One operation of a transaction. `verb` is not validated when the request is parsed, so it can be any string. An
 * unknown verb is reported as an error of this operation when it is executed.
 */
export type TxnOperation =
	| (KvContent & { readonly kind: "kv"; readonly verb: string; readonly index: number; readonly session: string })
	| { readonly kind: "node"; readonly verb: string; readonly node: NodeContent; readonly index: number }
	| {
			readonly kind: "service";
			readonly verb: string;
			readonly node: string;
			readonly service: ServiceContent;
			readonly index: number;
	  }
	| {
			readonly kind: "check";
			readonly verb: string;
			readonly node: string;
			readonly check: CheckContent;
			readonly index: number;
	  }
	| { readonly kind: "session"; readonly verb: string; readonly id: string };

/** The result of one operation. Deletes produce no result. */
export type TxnResult =
	/** `withValue` is true for reads. The results of writes and conditions omit the value. */
	| { readonly kind: "kv"; readonly record: KvRecord; readonly withValue: boolean }
	| { readonly kind: "node"; readonly record: NodeRecord }
	| { readonly kind: "service"; readonly record: ServiceRecord }
	| { readonly kind: "check"; readonly record: CheckRecord };

export interface TxnError {
	/** Position of the operation, counted from 0. */
	readonly operation: number;
	/** The error text, the same as Consul's. */
	readonly what: string;
}

/** The outcome of a transaction. If it has errors, nothing was changed and `results` is empty. */
export interface TxnOutcome {
	readonly results: readonly TxnResult[];
	/** The errors of all operations that failed, in order. */
	readonly errors: readonly TxnError[];
}

/** A node with its services, ordered by ID. */
export interface NodeServicesRecord {
	readonly node: NodeRecord;
	readonly services: readonly ServiceRecord[];
}

/** A node with its services, ordered by ID, and all its checks, including those of its services. */
export interface NodeInfoRecord extends NodeServicesRecord {
	readonly checks: readonly CheckRecord[];
}

/** A service's name, and all tags of its instances. */
export type TaggedService = readonly [service: string, tags: readonly string[]];

/**
 * The result of a read. `value` is deeply frozen, and it is the same object as before while nothing relevant has
 * changed.
 */
export interface QueryResult<Value> {
	/**
	 * The log index of the last change that may have affected the result. Blocking queries wait for it to advance. It is
	 * at least 1.
	 */
	readonly index: number;
	readonly value: Value;
}
