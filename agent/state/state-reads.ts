import type { ServiceChanges } from "../../lib/api/index.ts";
import type { Steps } from "../../lib/async/steps.ts";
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
import type { ChangeRecord, TimelineQuestion, TimelineRecord } from "./timeline-records.ts";
import { withValues } from "./timeline-values.ts";
import { executeTxn } from "./transaction.ts";
import type { WatchSet } from "./watch-set.ts";
import type { Watches } from "./watches.ts";

/**
 * The reads of the `StateStore`.
 *
 * They return `{ index, value }`. `value` is deeply frozen, and it is the same object as before while nothing relevant has changed
 * and the result is still cached, so callers can keep data that they derive from it in a WeakMap. A `WatchSet` notes
 * what the answer depends on. The rules for indexes are in test/conformance/http/README.md, "Indexes". Names of nodes, services and
 * checks are compared without regard to case; results are in byte order.
 *
 * Reads that can be long return `Steps`. Their result is not older than their first step.
 */
export abstract class StateReads {
	protected abstract readonly watches: Watches;
	protected abstract tables: Tables;

	/** Returns the nodes, ordered by name; with `meta`, only those that have these pairs. The index is the table's. */
	nodes(watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly NodeRecord[]> {
		return this.tables.reads.nodes(watchSet, meta);
	}

	node(name: string, watchSet?: WatchSet): QueryResult<NodeRecord | undefined> {
		return this.tables.reads.node(name, watchSet);
	}

	/** Returns the node with an ID (UUID). The result cannot be watched. */
	nodeById(id: string): NodeRecord | undefined {
		return this.tables.catalog.nodeById(id);
	}

	/**
	 * Maps each service name to all tags of its instances, ordered by name; with `meta`, only for instances on nodes with these pairs. The
	 * index is the table's.
	 */
	services(watchSet?: WatchSet, meta?: StringMap): Steps<QueryResult<readonly TaggedService[]>> {
		return this.tables.reads.services(watchSet, meta);
	}

	/**
	 * Returns the instances of a service, ordered by node, then service ID. The index is the service's; without an instance, it is that of
	 * the last time any service lost its last instance.
	 */
	serviceInstances(name: string, watchSet?: WatchSet): Steps<QueryResult<readonly InstanceRecord[]>> {
		return this.tables.reads.serviceInstances(name, watchSet);
	}

	/**
	 * Returns the instances of every service, one list for each, ordered by the service's name. The index is the catalog's. The list of a
	 * service that has not changed is the same object as before.
	 */
	allServices(watchSet?: WatchSet): Steps<QueryResult<readonly (readonly InstanceRecord[])[]>> {
		return this.tables.reads.allServices(watchSet);
	}

	serviceChanges(since: number, watchSet?: WatchSet): Steps<QueryResult<ServiceChanges>> {
		return this.tables.reads.serviceChanges(since, watchSet);
	}

	/**
	 * Returns the checks of a service's instances, and the node checks that have the service's name, ordered by node, then check ID. The
	 * index follows the rules of `serviceInstances`, and also moves when any such node check changes.
	 */
	serviceChecks(name: string, watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly CheckRecord[]> {
		return this.tables.reads.serviceChecks(name, watchSet, meta);
	}

	/**
	 * Returns a node with its services, or undefined for an unknown node. The index is that of the last change of the node or its services.
	 */
	nodeServices(name: string, watchSet?: WatchSet): QueryResult<NodeServicesRecord | undefined> {
		return this.tables.reads.nodeServices(name, watchSet);
	}

	/** Returns a node with its services and checks, or undefined for an unknown node. The index is that of their last change. */
	nodeInfo(name: string, watchSet?: WatchSet): QueryResult<NodeInfoRecord | undefined> {
		return this.tables.reads.nodeInfo(name, watchSet);
	}

	/** Returns every node like `nodeInfo`, ordered by name. The index is the catalog's. */
	allNodes(watchSet?: WatchSet): Steps<QueryResult<readonly NodeInfoRecord[]>> {
		return this.tables.reads.allNodes(watchSet);
	}

	/** Returns the checks of a node, including those of its services, ordered by ID. The index is that of their last change. */
	nodeChecks(name: string, watchSet?: WatchSet): QueryResult<readonly CheckRecord[]> {
		return this.tables.reads.nodeChecks(name, watchSet);
	}

	/**
	 * Returns the checks with a status, or all for `any`, ordered by node, then check ID. The result is empty for an unknown status. The
	 * index is the table's.
	 */
	checksInState(status: string, watchSet?: WatchSet, meta?: StringMap): Steps<QueryResult<readonly CheckRecord[]>> {
		return this.tables.reads.checksInState(status, watchSet, meta);
	}

	/** Returns the instances at an IP address. Instances without an address have their node's. The index is the catalog's. */
	instancesByAddress(address: string, watchSet?: WatchSet): QueryResult<readonly InstanceRecord[]> {
		return this.tables.reads.instancesByAddress(address, watchSet);
	}

	/**
	 * Returns the record of a key with its index. For a missing key the index is the table's, but its waiters wake only when the key is
	 * created.
	 */
	kvGet(key: string, watchSet?: WatchSet): QueryResult<KvRecord | undefined> {
		return this.tables.kv.get(key, watchSet);
	}

	/**
	 * Returns every key that begins with `prefix`. The index is that of the newest change below it, including deletes, or the table's if
	 * there was none.
	 */
	kvList(prefix: string, watchSet?: WatchSet): Steps<QueryResult<readonly KvRecord[]>> {
		return this.tables.kv.list(prefix, watchSet);
	}

	/**
	 * Returns the names of the keys below `prefix`. With a separator, each is cut after the first one behind the prefix, and equal names
	 * appear once. The index follows the rules of `kvList`.
	 */
	kvKeys(prefix: string, separator: string, watchSet?: WatchSet): Steps<QueryResult<readonly string[]>> {
		return this.tables.kv.keys(prefix, separator, watchSet);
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
	 * Returns the remembered revisions of a key, oldest first (see `KvHistoryRule`). The index is the newest revision's; without a
	 * revision, it is the table's.
	 */
	kvHistory(key: string, watchSet?: WatchSet): QueryResult<readonly KvRevision[]> {
		return this.tables.kv.history(key, watchSet);
	}

	/** Returns the remembered revisions that were written at an index, ordered by key. The result cannot be watched. */
	kvRevisionsAt(index: number): readonly KvRevision[] {
		return this.tables.history.at(index);
	}

	kvHistoryRules(): readonly KvHistoryRule[] {
		return this.tables.history.rules();
	}

	/** Returns a query or template by ID. The index is the table's. */
	preparedQuery(id: string, watchSet?: WatchSet): QueryResult<PreparedQueryRecord | undefined> {
		return this.tables.queries.get(id, watchSet);
	}

	/** Returns all queries, ordered by ID. The index is the table's. */
	preparedQueries(watchSet?: WatchSet): QueryResult<readonly PreparedQueryRecord[]> {
		return this.tables.queries.list(watchSet);
	}

	/**
	 * Finds a query by ID, then by name, then the template whose name is the longest prefix of the given name. The template is returned as
	 * stored, without the name inserted. The result cannot be watched.
	 */
	resolveQuery(idOrName: string): PreparedQueryRecord | undefined {
		return this.tables.queries.resolve(idOrName);
	}

	/** Returns all coordinates, ordered by node, then segment. The index is the table's. */
	coordinates(watchSet?: WatchSet): QueryResult<readonly CoordinateRecord[]> {
		return this.tables.coordinates.list(watchSet);
	}

	/** Returns the coordinates of a node, ordered by segment. The index is the table's. */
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

	authority(watchSet?: WatchSet): QueryResult<CaRecord | undefined> {
		watchSet?.addTable(this.watches, "authority");
		return this.tables.authority.get();
	}

	/** Policies, roles and tokens. Do not keep the object, because restoring a snapshot replaces it. */
	get acl(): AclTables {
		return this.tables.acl;
	}

	/** Returns the latest changes, newest first. The index is that of the newest one. */
	timeline(
		question: TimelineQuestion,
		watchSet?: WatchSet,
		mayRead: (change: ChangeRecord) => boolean = () => true,
	): QueryResult<TimelineRecord> {
		watchSet?.addTable(this.watches, "timeline");
		const { timeline, catalog, history } = this.tables;
		const value = timeline.read(question, {
			mayRead,
			hosts: (node) => catalog.hasInstance(question.service ?? "", node),
			complete: (change) => withValues(change, history),
		});
		return { index: value.changes[0]?.index ?? 1, value };
	}

	/**
	 * Returns the time of the last change of a service's or node's health or registration, in milliseconds since the Unix epoch. It is
	 * undefined if the object does not exist, or if its last change was made by a version without a timeline.
	 */
	lastChangedMs(kind: "service" | "node", name: string): number | undefined {
		return this.tables.timeline.lastChangedMs(kind, name);
	}

	/** Returns the leader that the timeline knows, or an empty string. */
	notedLeader(): string {
		return this.tables.timeline.leader;
	}

	/** Returns numbers for metrics and limits. */
	counts(): { readonly kv: number; readonly watchedTopics: number } {
		return { kv: this.tables.kv.size, watchedTopics: this.watches.size };
	}

	/** The authority that signs the agents' certificates, the join tokens and the admitted agents. */
	get enrollment(): EnrollmentTable {
		return this.tables.enrollment;
	}

	/** Executes a transaction that only reads. The caller must not pass operations that write. */
	txnRead(operations: readonly TxnOperation[]): TxnOutcome {
		return executeTxn({ tables: this.tables, index: 0, origin: undefined }, operations);
	}
}
