import type { MaybePromise } from "../../lib/async/in-slices.ts";
import type { BriefNodeSummary, ServiceChanges } from "../../protocol/api/index.ts";
import type {
	AutopilotContent,
	AutopilotRecord,
	CatalogUsage,
	ChangeRecord,
	CheckRecord,
	CoordinateRecord,
	Deregistration,
	Indexed,
	InstanceRecord,
	KvHistoryRule,
	KvRecord,
	KvRevision,
	KvWrite,
	LostServer,
	NodeInfoRecord,
	NodeRecord,
	PreparedQueryContent,
	PreparedQueryRecord,
	QueryService,
	Registration,
	ServiceRecord,
	SessionRecord,
	StringMap,
	TaggedService,
	TimelineQuery,
	TimelineRecord,
	TxnOperation,
	TxnOutcome,
	WithLostServers,
} from "../state/index.ts";
import type { AclEndpoints } from "./acl-endpoints.ts";
import type { CatalogOverview } from "./catalog-overview.ts";
import type { EnrollmentEndpoints } from "./enrollment-endpoints.ts";
import type {
	KvChange,
	KvChanged,
	KvChangeOptions,
	KvPage,
	KvPageOptions,
	KvPageQuestion,
	KvReadOptions,
} from "./kv-types.ts";
import type { EndSignal, ReadOptions, Result, WriteOptions } from "./options.ts";
import type { ServiceDigest } from "./summaries/index.ts";
import type { ToolEndpoints } from "./tool-endpoints.ts";

export type { EndSignal, ReadOptions, Result, WriteOptions };

/**
 * The requests that the agent's front ends (`http`, `dns`, `local`) can send to the datacenter, grouped into families
 * such as `catalog` and `kv`. One implementation serves them from this server's state; another (`agent/rpc/forward/`)
 * forwards them to the leader or to another server. With ACLs on, a wrapper called the guard checks each request's
 * token first.
 *
 * Any method can fail with a `DiscoError` whose code is `NO_LEADER`, `DATACENTER_UNKNOWN`, `PERMISSION_DENIED`, or one
 * that the method's comment lists.
 */
export interface Endpoints {
	readonly catalog: CatalogEndpoints;
	readonly health: HealthEndpoints;
	readonly kv: KvEndpoints;
	readonly status: StatusEndpoints;
	/** This family and the optional ones below it are absent on an agent that does not know of any server. */
	readonly session?: SessionEndpoints;
	readonly txn?: TxnEndpoints;
	readonly query?: QueryEndpoints;
	readonly coordinate?: CoordinateEndpoints;
	readonly event?: EventEndpoints;
	readonly operator?: OperatorEndpoints;
	readonly snapshot?: SnapshotEndpoints;
	readonly internal?: InternalEndpoints;
	readonly authority?: CaEndpoints;
	readonly agents?: AgentsEndpoints;
	readonly timeline?: TimelineEndpoints;
	readonly tools?: ToolEndpoints;
	readonly enrollment?: EnrollmentEndpoints;
	/** Absent while ACLs are off. */
	readonly acl?: AclEndpoints;
}

export interface TimelineOptions extends ReadOptions {
	/** Returns whether the caller's token may read a change. Set by the guard. */
	readonly mayRead?: (change: ChangeRecord) => boolean;
}

/** The history of recent changes. Only disco servers record it. */
export interface TimelineEndpoints {
	changes(question: TimelineQuery, options: TimelineOptions): Promise<Result<TimelineRecord>>;
}

export interface CatalogEndpoints {
	register(registration: Registration, options: WriteOptions): Promise<void>;
	deregister(deregistration: Deregistration, options: WriteOptions): Promise<void>;
	/** Returns the datacenters, ordered by distance, then name. */
	datacenters(): Promise<readonly string[]>;
	nodes(options: ReadOptions & { readonly nodeMeta?: StringMap }): Promise<Result<readonly NodeRecord[]>>;
	/** Returns the services, ordered by name. */
	services(options: ReadOptions & { readonly nodeMeta?: StringMap }): Promise<Result<readonly TaggedService[]>>;
	/**
	 * Returns a service's instances, ordered by node, then service ID. An instance must have all `tags`, ignoring case.
	 * In replies from another agent, instances have no checks, and their nodes have neither indexes nor a locality.
	 */
	service(
		name: string,
		options: ReadOptions & { readonly tags?: readonly string[]; readonly nodeMeta?: StringMap },
	): Promise<Result<readonly InstanceRecord[]>>;
	/** Returns undefined for an unknown node. Services are ordered by ID. */
	node(
		name: string,
		options: ReadOptions,
	): Promise<Result<{ readonly node: NodeRecord; readonly services: readonly ServiceRecord[] } | undefined>>;
}

export interface HealthEndpoints {
	/** Returns the checks of a node and of its services. */
	node(name: string, options: ReadOptions): Promise<Result<readonly CheckRecord[]>>;
	/** Returns the checks of a service's instances, without the checks of their nodes. */
	checks(
		service: string,
		options: ReadOptions & { readonly nodeMeta?: StringMap },
	): Promise<Result<readonly CheckRecord[]>>;
	/**
	 * Returns a service's instances with their checks. `passing` leaves out instances with any check that is not passing.
	 */
	service(
		name: string,
		options: ReadOptions & {
			readonly tags?: readonly string[];
			readonly passing?: boolean;
			readonly nodeMeta?: StringMap;
		},
	): Promise<Result<readonly InstanceRecord[]>>;
	// Returns the checks that have this status.
	state(
		status: string,
		options: ReadOptions & { readonly nodeMeta?: StringMap },
	): Promise<Result<readonly CheckRecord[]>>;
	/**
	 * Returns the instances that have this IP address, or whose node has it, in the same form as `catalog.service`. Used
	 * for reverse DNS.
	 */
	byAddress?(address: string, options: ReadOptions): Promise<Result<readonly InstanceRecord[]>>;
}

/** Views of the whole catalog, for status pages. The methods are named after Consul's. */
export interface InternalEndpoints {
	/**
	 * Returns one list of instances per service, ordered by service name. On a server, the list of an unchanged service
	 * is the same object as before.
	 */
	serviceDump(options: ReadOptions): Promise<Result<readonly (readonly InstanceRecord[])[]>>;
	/**
	 * Returns the services that have changed since this index, or undefined if the server runs Consul or is too old to
	 * support this.
	 */
	serviceChanges(since: number, options: ReadOptions): Promise<Result<ServiceChanges | undefined>>;
	/**
	 * Returns a summary of each service, ordered by name. The summary of a service that has not changed is the same
	 * object as before.
	 */
	serviceSummaries(options: ReadOptions): Promise<Result<readonly ServiceDigest[]>>;
	/** Returns a summary of each node, like `serviceSummaries`. */
	nodeSummaries(options: ReadOptions): Promise<Result<readonly BriefNodeSummary[]>>;
	/**
	 * Returns every node with its services and checks, ordered by name. In replies from another agent, nodes have no
	 * indexes.
	 */
	nodeDump(options: ReadOptions): Promise<Result<readonly NodeInfoRecord[]>>;
	/** Returns undefined for an unknown node. */
	nodeInfo(name: string, options: ReadOptions): Promise<Result<NodeInfoRecord | undefined>>;
	catalogOverview(options: ReadOptions): Promise<Result<CatalogOverview>>;
}

export interface KvEndpoints {
	/**
	 * Returns false if the condition of the write (cas, lock) did not hold. A lock by an unknown session fails with
	 * `SESSION_UNKNOWN`.
	 */
	write(write: KvWrite, options: WriteOptions): Promise<boolean>;
	/** Returns a secret with its plain value, or fails with `KV_SECRET_UNREADABLE`. So does `list`. */
	get(key: string, options: KvReadOptions): Promise<Result<KvRecord | undefined>>;
	/** Returns every key that begins with `prefix`, in byte order. */
	list(prefix: string, options: KvReadOptions): Promise<Result<readonly KvRecord[]>>;
	/**
	 * Like `list`, but returns only the key names. With a separator, each name is cut after the first separator that
	 * follows the prefix, and duplicates are left out.
	 */
	keys(prefix: string, separator: string, options: ReadOptions): Promise<Result<readonly string[]>>;
	/**
	 * Returns a key's stored revisions, oldest first, or an empty list if no history rule covers the key. Secrets have an
	 * empty value. Absent on an agent that does not know of any server.
	 */
	history?(key: string, options: ReadOptions): Promise<Result<readonly KvRevision[]>>;
	/** Returns the keys below a prefix that have stored revisions, including deleted keys. Absent like `history`. */
	historyKeys?(prefix: string, options: ReadOptions): Promise<Result<readonly string[]>>;
	/** Returns the names of the secrets that cannot be decrypted, without blocking. Absent like `history`. */
	unreadable?(options: ReadOptions): Promise<Result<readonly string[]>>;
	/**
	 * Returns one page of the key names below a prefix. This method and `change` are absent on an agent that does not
	 * know of any server.
	 */
	page?(question: KvPageQuestion, options: KvPageOptions): Promise<Result<KvPage>>;
	/**
	 * Changes several keys atomically, at one log index. Fails with `KV_CONFLICT` if existing keys would be overwritten;
	 * see `changeKeys` for the other errors.
	 */
	change?(change: KvChange, options: KvChangeOptions): Promise<KvChanged>;
	/**
	 * Sets the history rules, which select the keys whose revisions all servers keep from now on. Does nothing if the
	 * rules are unchanged.
	 */
	keepHistory?(rules: readonly KvHistoryRule[], options: WriteOptions): Promise<void>;
}

/**
 * Each server reports its own view of the cluster. With `datacenter`, the request goes to a server in that datacenter.
 */
export interface StatusEndpoints {
	/** Returns `host:port` of the leader's server port, or an empty string if the datacenter has no leader. */
	leader(datacenter?: string): Promise<string>;
	peers(datacenter?: string): Promise<readonly string[]>;
}

/** A request to create a session. It has been parsed, but not yet checked against the state. */
export interface SessionRequest {
	readonly name: string;
	readonly node: string;
	/** An empty string means `release`. */
	readonly behavior: string;
	readonly lockDelayMs: number;
	/** A Go duration; empty or `0s` for none. */
	readonly ttl: string;
	/** The node checks to bind the session to. If undefined, it is bound to the node's `serfHealth` check. */
	readonly nodeChecks?: readonly string[];
	readonly serviceChecks: readonly string[];
	/**
	 * The legacy `Checks` field that old clients send; absent if that field is empty. The session is bound to these
	 * checks as well.
	 */
	readonly oldChecks?: readonly string[];
}

/** A session with the keys that it has locked. Helps operators find the holder of a lock. */
export interface SessionLocks extends Pick<SessionRecord, "id" | "name" | "node" | "behavior" | "ttl" | "lockDelayMs"> {
	/** In milliseconds since the Unix epoch; 0 if it is unknown. */
	readonly createdMs: number;
	/** When the session expires unless it is renewed; 0 if it has no TTL, or if this server does not know. */
	readonly expiresMs: number;
	/** The locked keys, up to 1,000. */
	readonly keys: readonly string[];
}

export interface SessionEndpoints {
	/** Returns the new session's ID. Fails with `SESSION_INVALID` or `NODE_UNKNOWN`. */
	create(request: SessionRequest, options: WriteOptions): Promise<string>;
	/** Succeeds if the session does not exist. */
	destroy(id: string, options: WriteOptions): Promise<void>;
	/** Restarts the TTL. Returns undefined for an unknown session. */
	renew(id: string, options: WriteOptions): Promise<SessionRecord | undefined>;
	get(id: string, options: ReadOptions): Promise<Result<SessionRecord | undefined>>;
	list(options: ReadOptions): Promise<Result<readonly SessionRecord[]>>;
	node(name: string, options: ReadOptions): Promise<Result<readonly SessionRecord[]>>;
	/** Lists all sessions with their locks. Does not wait for a change. */
	locks(options: ReadOptions): Promise<Result<readonly SessionLocks[]>>;
	/** Returns the node's checks that the session is bound to. */
	nodeChecksOf(session: SessionRecord): readonly string[];
}

/** The outcome of a transaction, plus the fields that appear in the response to a read-only transaction. */
export interface TxnResponse extends TxnOutcome {
	/** True if no operation writes. The response then has the fields of a read, and the `ReadOptions` apply. */
	readonly readOnly: boolean;
	readonly knownLeader: boolean;
	readonly lastContactMs: number;
	/** Set if results were left out because the caller's token may not read them. */
	readonly filteredByAcls?: true;
}

export interface TxnEndpoints {
	/**
	 * Executes the operations atomically. The errors of individual operations are part of the outcome. An operation
	 * counts as a read if it is a `kv` operation whose verb does not write, or a `get` of any other kind.
	 */
	run(
		operations: readonly TxnOperation[],
		options: Omit<KvReadOptions, "masksSecrets"> & {
			/**
			 * Maps the position of each operation that the caller's token does not allow to its error. Set by the guard, so
			 * that these errors are reported together with the others.
			 */
			readonly denied?: ReadonlyMap<number, string>;
		},
	): Promise<TxnResponse>;
}

/** The client that a prepared query is executed for. */
export interface QuerySource {
	/** The node of the agent that received the request. `_agent` refers to it. */
	readonly agentNode: string;
	/**
	 * The request's `near` parameter: a node name, `_agent` or `_ip`. It takes precedence over the query's own `near`.
	 */
	readonly near?: string;
	/** The client's address. `_ip` refers to the node that has this address. */
	readonly sourceIp?: string;
	/** Limits the number of instances; 0 or absent for all. */
	readonly limit?: number;
}

export interface QueryExecution {
	/** The service that was looked up. If the query is a template, its name is filled in. */
	readonly service: string;
	/** In the order in which they are returned to the client. */
	readonly instances: readonly InstanceRecord[];
	/** A Go duration; empty if the query does not set one. */
	readonly dnsTtl: string;
	/** The datacenter that the instances are in. If there are no instances, this is the last datacenter that replied. */
	readonly datacenter: string;
	/** Number of other datacenters that were queried. */
	readonly failovers: number;
}

/**
 * Filters instances down to those that the prepared query's token may read or, if that token is empty, those that the
 * caller may read. The guard passes this function to `execute` instead of filtering the result afterwards, because the
 * limit and the failover must apply to the instances that remain after filtering.
 */
export type ReadableInstances = (
	instances: readonly InstanceRecord[],
	queryToken: string,
) => MaybePromise<readonly InstanceRecord[]>;

export interface QueryEndpoints {
	/** Returns the new query's ID. Fails with `QUERY_INVALID` and the message that Consul sends. */
	create(query: Omit<PreparedQueryContent, "id">, options: WriteOptions): Promise<string>;
	/** Replaces a query. Fails as `create` does, and with `QUERY_UNKNOWN` or `QUERY_ID_INVALID`. */
	update(query: PreparedQueryContent, options: WriteOptions): Promise<void>;
	/** Fails with `QUERY_UNKNOWN` or `QUERY_ID_INVALID`. */
	delete(id: string, options: WriteOptions): Promise<void>;
	/** Fails with `QUERY_ID_INVALID` if `id` does not have the length of a UUID. */
	get(id: string, options: ReadOptions): Promise<Result<PreparedQueryRecord | undefined>>;
	/** Returns all queries, ordered by ID. */
	list(options: ReadOptions): Promise<Result<readonly PreparedQueryRecord[]>>;
	/**
	 * Executes the query with this ID or name, or the template with the longest matching prefix. It never blocks, and the
	 * result always has index 1. Fails with `QUERY_INVALID` if `idOrName` is the ID of a template.
	 */
	execute(
		idOrName: string,
		source: QuerySource,
		options: ReadOptions & { readonly readable?: ReadableInstances },
	): Promise<Result<QueryExecution | undefined>>;
	/**
	 * Serves a prepared query that has failed over from another datacenter: returns the matching instances in this
	 * datacenter, in random order. A `limit` of 0 returns all of them. The token in the options is the query's own, if it
	 * has one.
	 */
	instances(
		service: QueryService,
		limit: number,
		options: ReadOptions & { readonly readable?: ReadableInstances },
	): Promise<Result<readonly InstanceRecord[]>>;
	/** Returns the query that `execute` would run, with templates filled in. Fails as `execute` does. */
	explain(idOrName: string, options: ReadOptions): Promise<Result<PreparedQueryRecord | undefined>>;
}

/** The network coordinates that have been measured so far for a datacenter's servers. */
export interface DatacenterCoordinates {
	readonly datacenter: string;
	/** The pool in which the coordinates were measured. */
	readonly area: string;
	readonly servers: readonly CoordinateRecord[];
}

export interface CoordinateEndpoints {
	/**
	 * Resolves once the update is accepted. It is written in a batch about a second later, or dropped if its node does
	 * not exist at that point. Fails with `COORDINATE_INVALID`.
	 */
	update(update: CoordinateRecord, options: WriteOptions): Promise<void>;
	/** Returns all coordinates, ordered by node, then segment. */
	nodes(options: ReadOptions): Promise<Result<readonly CoordinateRecord[]>>;
	/** Returns a node's coordinates, one per segment, or an empty list if the node has none. */
	node(name: string, options: ReadOptions): Promise<Result<readonly CoordinateRecord[]>>;
	/**
	 * Returns the coordinates of all datacenters' servers, nearest datacenter first. They are WAN coordinates and not
	 * comparable with the nodes' LAN coordinates.
	 */
	datacenters(): Promise<readonly DatacenterCoordinates[]>;
	/**
	 * Sorts the elements by the distance of their nodes from `near` (a node name). Elements without coordinates come
	 * last; otherwise the order is kept. Returns the same array if `near` has no coordinates.
	 */
	sortNear<Item>(
		near: string,
		list: readonly Item[],
		nodeOf: (item: Item) => string,
		/**
		 * A client agent uses this token to fetch the coordinates from a server, so it gets only those of readable nodes.
		 */
		token: string,
	): readonly Item[] | Promise<readonly Item[]>;
}

export interface UserEvent {
	/** UUID. */
	readonly id: string;
	readonly name: string;
	/** Empty if the event has no payload. */
	readonly payload: Uint8Array;
	/** This filter and the next two are regular expressions (RE2). An empty one matches everything. */
	readonly nodeFilter: string;
	readonly serviceFilter: string;
	readonly tagFilter: string;
	readonly version: number;
	/** Lamport time at which the event was received; 0 in the response to the client that fired it. */
	readonly lamportTime: number;
}

export interface EventEndpoints {
	/** Fails with `EVENT_INVALID` (and the message that Consul sends) or with `EVENT_TOO_LARGE`. */
	fire(
		event: Pick<UserEvent, "name" | "payload" | "nodeFilter" | "serviceFilter" | "tagFilter">,
		options: WriteOptions,
	): Promise<UserEvent>;
	/**
	 * Returns the most recently received events, oldest first. The index is derived from the newest event's ID, so a
	 * different index means different events, but a higher index does not mean later ones. Blocks while the index equals
	 * `wait.index`, unless that is 0n.
	 */
	list(
		query: { readonly name?: string; readonly node?: string; readonly service?: string; readonly tag?: string },
		wait: {
			readonly token: string;
			readonly index: bigint;
			readonly maxWaitMs: number;
			readonly signal?: EndSignal;
		},
	): Promise<{ readonly value: readonly UserEvent[]; readonly index: bigint; readonly filteredByAcls?: true }>;
	/** Handles an event fired by this or another agent, and stores it if its filters match this agent. */
	receive(event: UserEvent): void;
}

export interface RaftServer {
	readonly id: string;
	readonly node: string;
	/** `host:port`. */
	readonly address: string;
	readonly leader: boolean;
	readonly voter: boolean;
	/** Index of the server's newest log entry, as known to the leader; 0 if unknown. */
	readonly lastIndex?: number;
}

/** The health of a server, as the leader sees it. */
export interface ServerHealth extends RaftServer {
	readonly serfStatus: string;
	readonly version: string;
	readonly lastContactMs: number;
	readonly lastTerm: number;
	readonly lastIndex: number;
	readonly healthy: boolean;
	/** Milliseconds since the Unix epoch. */
	readonly stableSinceMs: number;
}

export interface AutopilotHealth {
	readonly healthy: boolean;
	/** Number of servers that may fail without an outage. */
	readonly failureTolerance: number;
	readonly servers: readonly ServerHealth[];
	/**
	 * Servers that autopilot removed. They stay listed until they return or an operator removes them. Absent if there are
	 * none.
	 */
	readonly lostServers?: readonly LostServer[];
}

/** The combined replies of a gossip pool's members about their keys. Keys are in base64. */
export interface KeyringReport {
	/** Number of members that were queried. */
	readonly memberCount: number;
	readonly responseCount: number;
	readonly errorCount: number;
	/** Maps a member to the error that it reported. */
	readonly messages: ReadonlyMap<string, string>;
	/** Maps a key to the number of members that have it. */
	readonly keys: ReadonlyMap<string, number>;
	/** Maps a key to the number of members that encrypt with it. */
	readonly primaryKeys: ReadonlyMap<string, number>;
}

export type KeyringOperation = "install-key" | "use-key" | "remove-key" | "list-keys";

export interface KeyringQuestion {
	readonly operation: KeyringOperation;
	/** Required except for `list-keys`. */
	readonly key?: Uint8Array;
	/** Number of other members through which each reply is relayed, as in Serf. */
	readonly relayFactor: number;
	/** Whether to send the request only to the LAN pool of the datacenter that receives it. */
	readonly localOnly: boolean;
	/** Whether the request comes from another datacenter's server, in which case it must not be forwarded again. */
	readonly isForwarded: boolean;
}

/** The result from one gossip pool. */
export interface KeyringPoolReport {
	/** True for the WAN pool, which contains the servers of all datacenters. */
	readonly isWan: boolean;
	readonly datacenter: string;
	readonly memberCount: number;
	readonly messages: StringMap;
	readonly keys: Readonly<Record<string, number>>;
	readonly primaryKeys: Readonly<Record<string, number>>;
	/** Empty if every member carried out the operation. */
	readonly error: string;
}

export interface OperatorEndpoints {
	/**
	 * Lists or changes the gossip keys in every reachable pool. Absent on endpoints that only serve a server's own state.
	 */
	keyring?(question: KeyringQuestion, options: WriteOptions): Promise<readonly KeyringPoolReport[]>;
	/** Returns the servers and the log index at which the configuration last changed (0 if it never changed). */
	raftConfiguration(options: ReadOptions): Promise<{ readonly servers: readonly RaftServer[]; readonly index: number }>;
	/**
	 * Removes a server from the Raft configuration, and from autopilot's `lostServers`. Fails with `PEER_UNKNOWN`, or
	 * with `PEER_LAST` if it is the only voter.
	 */
	removePeer(peer: { readonly id: string } | { readonly address: string }, options: WriteOptions): Promise<void>;
	/**
	 * Transfers leadership to the server with this ID or, without an ID, to the most suitable one. Resolves once that
	 * server is the leader. Fails with `PEER_UNKNOWN`, `TRANSFER_REFUSED` or `TRANSFER_FAILED`.
	 */
	transferLeadership(id: string | undefined, options: WriteOptions): Promise<void>;
	autopilotConfiguration(options: ReadOptions): Promise<Result<AutopilotRecord>>;
	/**
	 * Replaces the configuration. Omitted fields are reset to their defaults, as Consul was observed to do. If `index` is
	 * given and differs from the record's `modifyIndex`, nothing changes and the result is false.
	 */
	setAutopilotConfiguration(
		content: Partial<AutopilotContent> & WithLostServers,
		index: number | undefined,
		options: WriteOptions,
	): Promise<boolean>;
	autopilotHealth(options: ReadOptions): Promise<AutopilotHealth>;
	usage(options: ReadOptions): Promise<Result<CatalogUsage>>;
}

/** A CA certificate, in PEM. */
export interface CaRoot extends Indexed {
	readonly certificate: string;
	/** The ID of the CA's signing key, as it appears in the certificates that the CA has signed. */
	readonly signingKeyId: string;
}

export interface CaRoots {
	/** The host in the URIs of certificates. */
	readonly trustDomain: string;
	/** All CAs to trust. The first one signs new certificates. */
	readonly roots: readonly CaRoot[];
}

export interface SignedCertificate {
	/** PEM. */
	readonly certificate: string;
	readonly uri: string;
	readonly index: number;
}

/** The names for which a Consul client agent requests a certificate. */
export interface AgentCertificateRequest {
	readonly node: string;
	/** PEM. */
	readonly publicKey: string;
	readonly dnsNames: readonly string[];
	readonly ipAddresses: readonly string[];
}

/**
 * The datacenter's certificate authority (CA). Every method creates the CA if it does not exist yet, and fails with
 * `SERVERS_OUTDATED` if any server's version is too old to store a CA.
 */
export interface CaEndpoints {
	roots(options: ReadOptions): Promise<Result<CaRoots | undefined>>;
	/**
	 * Signs a certificate for a service. The public key and the certificate are in PEM. Fails with `PUBLIC_KEY_INVALID`.
	 */
	signService(
		request: { readonly service: string; readonly publicKey: string },
		options: WriteOptions,
	): Promise<SignedCertificate>;
	/**
	 * Signs the certificate that an agent uses to connect to servers. Fails with `PUBLIC_KEY_INVALID` or `NAME_REFUSED`.
	 */
	signAgent(request: AgentCertificateRequest, options: WriteOptions): Promise<SignedCertificate>;
}

/**
 * An action that is requested through one agent, and that another node's agent performs as if it had received the
 * request itself.
 */
export interface AgentAction {
	/**
	 * `maintenance` turns maintenance mode on or off for a service or the node. `deregister` removes a service, and
	 * `weight` changes its weight.
	 */
	readonly kind: "maintenance" | "deregister" | "weight";
	readonly weight?: number;
	/** Empty for the node itself. */
	readonly serviceId: string;
	/** Whether to turn maintenance mode on or off. */
	readonly enable: boolean;
	readonly reason: string;
}

export interface PendingAction extends AgentAction {
	readonly id: string;
	/** Name of the service that the permission was checked for; empty for the node itself. */
	readonly serviceName: string;
}

/** The outcome of an action. `code` is empty if it succeeded. */
export interface ActionOutcome {
	readonly id: string;
	readonly code: string;
	readonly message: string;
}

/**
 * Lets one agent have another agent perform an action. The requesting agent calls `act`. The target agent fetches the
 * action with `take`, performs it, and calls `report`.
 */
export interface AgentsEndpoints {
	/**
	 * Resolves once the node's agent has performed the action. If the node has no live agent, changes the catalog
	 * directly. Fails with the agent's error, or with `SERVICE_UNKNOWN`, `AGENT_UNKNOWN`, `AGENT_GONE`, `AGENT_FOREIGN`,
	 * `AGENT_SILENT` or `ACTIONS_TOO_MANY`.
	 */
	act(node: string, action: AgentAction, options: WriteOptions): Promise<void>;
	/** Returns the actions that are pending for a node's agent. Each action is returned once. */
	take(node: string, options: WriteOptions): Promise<readonly PendingAction[]>;
	/** Reports an action's outcome. Succeeds even if the action is no longer known. */
	report(node: string, outcome: ActionOutcome, options: WriteOptions): Promise<void>;
}

export interface SnapshotEndpoints {
	/** Streams the state at the time of the call as an archive (gzipped tar; see `agent/snapshot/archive.ts`). */
	save(options: ReadOptions): Promise<{ readonly archive: AsyncIterable<Uint8Array>; readonly index: number }>;
	/** Replaces the whole state. Changes nothing if it fails with `SNAPSHOT_INVALID`. */
	restore(archive: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<void>;
}
