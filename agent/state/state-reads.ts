import type { Steps } from "../../lib/async/steps.ts";
import type { ServiceChanges } from "../../protocol/api/index.ts";
import type { AclTables } from "./acl/tables.ts";
import { catalogUsage } from "./catalog/usage.ts";
import type { EnrollmentTable } from "./enrollment-table.ts";
import type {
	AutopilotRecord,
	CaRecord,
	CatalogUsage,
	CheckRecord,
	CoordinateRecord,
	InstanceRecord,
	KvHistoryRule,
	KvRecord,
	KvRevision,
	NodeInfoRecord,
	NodeRecord,
	NodeServicesRecord,
	PreparedQueryRecord,
	QueryResult,
	SessionRecord,
	StringMap,
	TaggedService,
	TxnOperation,
	TxnOutcome,
	WithLostServers,
} from "./records.ts";
import type { Tables } from "./tables.ts";
import type { ChangeRecord, TimelineQuery, TimelineRecord } from "./timeline-records.ts";
import { withKeyValues } from "./timeline-values.ts";
import { executeTxn } from "./transaction.ts";
import type { WatchSet } from "./watch-set.ts";
import type { Watches } from "./watches.ts";

/**
 * The read methods of the `StateStore`.
 *
 * Most of them return `{ index, value }`. `index` is the log index that blocking queries compare, and each method's
 * comment says which index it uses (see also test/conformance/http/README.md, "Indexes"). `value` is deeply frozen. It
 * remains the same object as long as nothing relevant has changed and the result is still cached, so callers can keep
 * derived data in a WeakMap.
 *
 * If the caller passes a `WatchSet`, the method records in it what the result depends on, so that the caller can wait
 * for a change. Names of nodes, services and checks are case-insensitive, and results are in byte order.
 *
 * Reads that can take a long time return `Steps`, a generator that pauses regularly. Their result includes at least all
 * writes that were applied before their first step.
 */
export abstract class StateReads {
	protected abstract readonly watches: Watches;
	protected abstract tables: Tables;

	/**
	 * Returns the nodes, ordered by name. With `meta`, returns only those that have this metadata. Uses the table's
	 * index.
	 */
	nodes(watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly NodeRecord[]> {
		return this.tables.reads.nodes(watchSet, meta);
	}

	node(name: string, watchSet?: WatchSet): QueryResult<NodeRecord | undefined> {
		return this.tables.reads.node(name, watchSet);
	}

	/** Returns the node with the given ID (a UUID). The result cannot be watched. */
	nodeById(id: string): NodeRecord | undefined {
		return this.tables.catalog.nodeById(id);
	}

	/**
	 * Returns each service name with all tags of its instances, ordered by name. With `meta`, considers only instances on
	 * nodes that have this metadata. Uses the table's index.
	 */
	services(watchSet?: WatchSet, meta?: StringMap): Steps<QueryResult<readonly TaggedService[]>> {
		return this.tables.reads.services(watchSet, meta);
	}

	/**
	 * Returns the instances of a service, ordered by node, then service ID. Uses the service's index. If the service has
	 * no instances, uses the latest index at which any service lost its last instance.
	 */
	serviceInstances(name: string, watchSet?: WatchSet): Steps<QueryResult<readonly InstanceRecord[]>> {
		return this.tables.reads.serviceInstances(name, watchSet);
	}

	/**
	 * Returns one list of instances for each service, ordered by service name. Uses the catalog's index. If a service has
	 * not changed, its list is the same object as before.
	 */
	allServices(watchSet?: WatchSet): Steps<QueryResult<readonly (readonly InstanceRecord[])[]>> {
		return this.tables.reads.allServices(watchSet);
	}

	/**
	 * Returns the services that have changed since the index `since`, or all services if the changes cannot be
	 * determined. Uses the catalog's index.
	 */
	serviceChanges(since: number, watchSet?: WatchSet): Steps<QueryResult<ServiceChanges>> {
		return this.tables.reads.serviceChanges(since, watchSet);
	}

	/**
	 * Returns the checks of a service's instances, and the node checks whose `serviceName` is this service, ordered by
	 * node, then check ID. The index follows the rules of `serviceInstances`, and also advances when any node check with
	 * a `serviceName` changes.
	 */
	serviceChecks(name: string, watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly CheckRecord[]> {
		return this.tables.reads.serviceChecks(name, watchSet, meta);
	}

	/**
	 * Returns a node with its services, or undefined for an unknown node. Uses the index of the last change to the node
	 * or its services.
	 */
	nodeServices(name: string, watchSet?: WatchSet): QueryResult<NodeServicesRecord | undefined> {
		return this.tables.reads.nodeServices(name, watchSet);
	}

	/**
	 * Returns a node with its services and checks, or undefined for an unknown node. Uses the index of their last change.
	 */
	nodeInfo(name: string, watchSet?: WatchSet): QueryResult<NodeInfoRecord | undefined> {
		return this.tables.reads.nodeInfo(name, watchSet);
	}

	/** Returns every node in the same form as `nodeInfo`, ordered by name. Uses the catalog's index. */
	allNodes(watchSet?: WatchSet): Steps<QueryResult<readonly NodeInfoRecord[]>> {
		return this.tables.reads.allNodes(watchSet);
	}

	/**
	 * Returns the checks of a node, including those of its services, ordered by ID. Uses the index of their last change.
	 */
	nodeChecks(name: string, watchSet?: WatchSet): QueryResult<readonly CheckRecord[]> {
		return this.tables.reads.nodeChecks(name, watchSet);
	}

	/**
	 * Returns the checks with the given status, or all checks for `any`, ordered by node, then check ID. The result is
	 * empty for an unknown status. Uses the table's index.
	 */
	checksInState(status: string, watchSet?: WatchSet, meta?: StringMap): Steps<QueryResult<readonly CheckRecord[]>> {
		return this.tables.reads.checksInState(status, watchSet, meta);
	}

	/**
	 * Returns the instances at an IP address. For an instance without an address, the address of its node is used. Uses
	 * the catalog's index.
	 */
	instancesByAddress(address: string, watchSet?: WatchSet): QueryResult<readonly InstanceRecord[]> {
		return this.tables.reads.instancesByAddress(address, watchSet);
	}

	/**
	 * Returns the record of a key with its index. For a missing key, the result has the table's index, but blocking
	 * queries wake only when that key is created.
	 */
	kvGet(key: string, watchSet?: WatchSet): QueryResult<KvRecord | undefined> {
		return this.tables.kv.get(key, watchSet);
	}

	/**
	 * Returns every key that begins with `prefix`. Uses the index of the newest change under the prefix, including
	 * deletes, or the table's index if there was no such change.
	 */
	kvList(prefix: string, watchSet?: WatchSet): Steps<QueryResult<readonly KvRecord[]>> {
		return this.tables.kv.list(prefix, watchSet);
	}

	/**
	 * Returns the names of the keys under `prefix`. With a separator, each name is truncated after the first separator
	 * that follows the prefix, and duplicates are removed. The index follows the rules of `kvList`.
	 */
	kvKeys(prefix: string, separator: string, watchSet?: WatchSet): Steps<QueryResult<readonly string[]>> {
		return this.tables.kv.keys(prefix, separator, watchSet);
	}

	kvIsSecret(key: string): boolean {
		return this.tables.kv.isSecret(key);
	}

	kvHasSecrets(prefix: string): boolean {
		return this.tables.kv.hasSecrets(prefix);
	}

	/** Returns the secrets under `prefix`, with the table's index. The result cannot be watched. */
	kvSecrets(prefix: string): QueryResult<readonly KvRecord[]> {
		return { index: this.tables.kv.tableIndex(), value: this.tables.kv.secrets(prefix) };
	}

	session(id: string, watchSet?: WatchSet): QueryResult<SessionRecord | undefined> {
		return this.tables.sessions.get(id, watchSet);
	}

	sessions(watchSet?: WatchSet): QueryResult<readonly SessionRecord[]> {
		return this.tables.sessions.list(watchSet);
	}

	/** Returns the first `countMax` keys that a session holds, in byte order. The result cannot be watched. */
	heldKeys(session: string, countMax: number): readonly string[] {
		return this.tables.kv.heldBy(session, countMax);
	}

	/**
	 * Returns the stored revisions of a key, oldest first (see `KvHistoryRule`). Uses the index of the newest revision,
	 * or the table's index if there are no revisions.
	 */
	kvHistory(key: string, watchSet?: WatchSet): QueryResult<readonly KvRevision[]> {
		return this.tables.kv.history(key, watchSet);
	}

	kvHistoryKeys(prefix: string, watchSet?: WatchSet): QueryResult<readonly string[]> {
		return this.tables.kv.historyKeys(prefix, watchSet);
	}

	/** Returns the stored revisions that were written at an index, ordered by key. The result cannot be watched. */
	kvRevisionsAt(index: number): readonly KvRevision[] {
		return this.tables.history.at(index);
	}

	kvHistoryRules(): readonly KvHistoryRule[] {
		return this.tables.history.rules();
	}

	/** Returns how many revisions of a key the history keeps. */
	kvRevisionsMax(key: string): number {
		return this.tables.history.revisionsMaxFor(key);
	}

	/** Returns a query or template by ID. Uses the table's index. */
	preparedQuery(id: string, watchSet?: WatchSet): QueryResult<PreparedQueryRecord | undefined> {
		return this.tables.queries.get(id, watchSet);
	}

	/** Returns all queries, ordered by ID. Uses the table's index. */
	preparedQueries(watchSet?: WatchSet): QueryResult<readonly PreparedQueryRecord[]> {
		return this.tables.queries.list(watchSet);
	}

	/**
	 * Finds a query by ID, then by name. Falls back to the template whose name is the longest prefix of the given name.
	 * The template is returned as stored, without the name filled in. The result cannot be watched.
	 */
	resolveQuery(idOrName: string): PreparedQueryRecord | undefined {
		return this.tables.queries.resolve(idOrName);
	}

	/** Returns all coordinates, ordered by node, then segment. Uses the table's index. */
	coordinates(watchSet?: WatchSet): QueryResult<readonly CoordinateRecord[]> {
		return this.tables.coordinates.list(watchSet);
	}

	/** Returns the coordinates of a node, ordered by segment. Uses the table's index. */
	nodeCoordinates(node: string, watchSet?: WatchSet): QueryResult<readonly CoordinateRecord[]> {
		return this.tables.coordinates.node(node, watchSet);
	}

	autopilot(): QueryResult<(AutopilotRecord & WithLostServers) | undefined> {
		return this.tables.autopilot.get();
	}

	/** Counts the records of the catalog. The result cannot be watched. */
	catalogUsage(): QueryResult<CatalogUsage> {
		return catalogUsage(this.tables.catalog);
	}

	/** Returns the datacenter's CA, or undefined if it has not been initialized yet. */
	authority(watchSet?: WatchSet): QueryResult<CaRecord | undefined> {
		watchSet?.addTable(this.watches, "authority");
		return this.tables.authority.get();
	}

	/** Policies, roles and tokens. Do not hold on to this object, because restoring a snapshot replaces it. */
	get acl(): AclTables {
		return this.tables.acl;
	}

	/**
	 * Returns the latest changes that match the query and that `mayRead` allows, newest first. Uses the index of the
	 * newest one.
	 */
	timeline(
		query: TimelineQuery,
		watchSet?: WatchSet,
		mayRead: (change: ChangeRecord) => boolean = () => true,
	): QueryResult<TimelineRecord> {
		watchSet?.addTable(this.watches, "timeline");

		const { timeline, catalog, history } = this.tables;
		const value = timeline.read(query, {
			mayRead,
			hostsService: (node) => catalog.hasInstance(query.service ?? "", node),
			addDetails: (change) => withKeyValues(change, history),
		});
		return { index: value.changes[0]?.index ?? 1, value };
	}

	/**
	 * Returns when the health or registration of a service or node last changed, in milliseconds since the Unix epoch.
	 * Returns undefined if the service or node does not exist, or if its last change was made by a version without a
	 * timeline.
	 */
	lastChangedMs(kind: "service" | "node", name: string): number | undefined {
		return this.tables.timeline.lastChangedMs(kind, name);
	}

	/** Returns the leader that the timeline last recorded, or an empty string. */
	recordedLeader(): string {
		return this.tables.timeline.leader;
	}

	/**
	 * Returns the number of keys, and the number of records, tables and prefixes that blocking queries are waiting on.
	 */
	counts(): { readonly kv: number; readonly watchedTopics: number } {
		return { kv: this.tables.kv.size, watchedTopics: this.watches.size };
	}

	/** The CA that signs the agents' certificates, the join tokens, and the admitted agents. */
	get enrollment(): EnrollmentTable {
		return this.tables.enrollment;
	}

	/** Executes a read-only transaction. The caller must not pass operations that write. */
	txnRead(operations: readonly TxnOperation[]): TxnOutcome {
		return executeTxn({ tables: this.tables, index: 0, origin: undefined }, operations);
	}
}
