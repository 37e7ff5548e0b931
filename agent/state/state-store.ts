import { DiscoError } from "../../lib/errors.ts";
import { sameBytes } from "../../lib/same-bytes.ts";
import type { AclChange } from "./acl/records.ts";
import type { AclTables } from "./acl/tables.ts";
import type { HashSecret } from "./acl/token-table.ts";
import { catalogUsage } from "./catalog/usage.ts";
import { deregister, register } from "./catalog/writes.ts";
import { type KeptMembership, withKeptMembership } from "./kept-membership.ts";
import { deletedPerSlice, type KvTable } from "./kv/table.ts";
import type { Tombstone } from "./kv/tombstones.ts";
import type { MaybeLater } from "./kv/views.ts";
import type { MembershipChange } from "./membership-records.ts";
import type { MembershipTable } from "./membership-table.ts";
import type {
	AuthorityContent,
	AuthorityRecord,
	AutopilotContent,
	AutopilotRecord,
	CatalogUsage,
	CheckRecord,
	CoordinateRecord,
	Deregistration,
	InstanceRecord,
	KvHistoryRule,
	KvRecord,
	KvRevision,
	KvWrite,
	NodeInfoRecord,
	NodeRecord,
	NodeServicesRecord,
	PreparedQueryContent,
	PreparedQueryRecord,
	QueryResult,
	Registration,
	SessionContent,
	SessionRecord,
	StringMap,
	TaggedService,
	TxnOperation,
	TxnOutcome,
	WithLostServers,
	WriteOrigin,
} from "./records.ts";
import { followsSession, setSessionChecks } from "./session-checks.ts";
import { checksOfSession } from "./session-table.ts";
import type { SnapshotRecord, StateIndexes, StateRestore, StateSnapshot } from "./state-snapshot.ts";
import { newTables, type SessionEnd, type Tables } from "./tables.ts";
import { sessionChange } from "./timeline-changes.ts";
import type { ChangeRecord, TimelineQuestion, TimelineRecord } from "./timeline-records.ts";
import { withValues } from "./timeline-values.ts";
import { executeTxn } from "./transaction.ts";
import type { WatchSet } from "./watch-set.ts";
import { type ChangeListener, type SliceScheduler, Watches } from "./watches.ts";

/** Number of revisions that the history adds in one slice, which takes a few milliseconds. */
const revisionsPerSlice = 256;

/**
 * The replicated state of a datacenter's servers, in memory.
 *
 * **Reads** return `{ index, value }`. `value` is deeply frozen, and it is the same object as before while nothing relevant has changed
 * and the result is still cached, so callers can keep data that they derive from it in a WeakMap. A `WatchSet` notes
 * what the answer depends on. The rules for indexes are in test/conformance/http/README.md, "Indexes". Names of nodes, services and
 * checks are compared without regard to case; results are in byte order.
 *
 * **Writes** take the log index, which never decreases, and are called only by `agent/fsm`. Writing content that is already stored moves
 * no index and wakes no waiter. A write that fails changes nothing.
 */
export class StateStore {
	readonly #watches: Watches;
	readonly #hashSecret: HashSecret;
	readonly #observers: StateObserver[] = [];
	/** Sessions that the current write has ended so far. */
	#ended: SessionEnd[] = [];
	#tables: Tables;
	/** Resolves when the history has all keys of a large recursive delete. */
	#catchingUp: Promise<void> | undefined;

	/**
	 * `wakeSlices` runs a function soon, but not immediately: waiters are woken in slices after the write has returned. `hashSecret` returns
	 * the SHA-256 of a token's secret; tests may pass any function without collisions.
	 */
	constructor(options: { readonly wakeSlices: SliceScheduler; readonly hashSecret: HashSecret }) {
		this.#watches = new Watches(options.wakeSlices);
		this.#hashSecret = options.hashSecret;
		this.#tables = this.#newTables();
	}

	/** Notifies an observer about sessions after each successful write from now on. */
	observe(observer: StateObserver): void {
		this.#observers.push(observer);
	}

	/** Counts changes. `listen` reports each of them. */
	get changes(): number {
		return this.#watches.changes;
	}

	/** Calls `listener` with each change from now on, or no longer if it is undefined. There is only one listener. */
	listen(listener: ChangeListener | undefined): void {
		this.#watches.onChange = listener;
	}

	/** Like `listen`, for the names of services whose instances or checks change. */
	onServiceChange(listener: ((name: string) => void) | undefined): void {
		this.#watches.onServiceChange = listener;
	}

	/** Returns the nodes, ordered by name; with `meta`, only those that have these pairs. The index is the table's. */
	nodes(watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly NodeRecord[]> {
		return this.#tables.reads.nodes(watchSet, meta);
	}

	node(name: string, watchSet?: WatchSet): QueryResult<NodeRecord | undefined> {
		return this.#tables.reads.node(name, watchSet);
	}

	/** Returns the node with an ID (UUID). The result cannot be watched. */
	nodeById(id: string): NodeRecord | undefined {
		return this.#tables.catalog.nodeById(id);
	}

	/**
	 * Maps each service name to all tags of its instances, ordered by name; with `meta`, only for instances on nodes with these pairs. The
	 * index is the table's.
	 */
	services(watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly TaggedService[]> {
		return this.#tables.reads.services(watchSet, meta);
	}

	/**
	 * Returns the instances of a service, ordered by node, then service ID. The index is the service's; without an instance, it is that of
	 * the last time any service lost its last instance.
	 */
	serviceInstances(name: string, watchSet?: WatchSet): QueryResult<readonly InstanceRecord[]> {
		return this.#tables.reads.serviceInstances(name, watchSet);
	}

	/** Returns the same as `serviceInstances`. Many instances are read in slices, and the result is not older than the call. */
	serviceInstancesInSlices(name: string, watchSet?: WatchSet): MaybeLater<QueryResult<readonly InstanceRecord[]>> {
		return this.#tables.reads.serviceInstancesInSlices(name, watchSet);
	}

	/**
	 * Returns the instances of every service, one list for each, ordered by the service's name. The index is the catalog's. The list of a
	 * service that has not changed is the same object as before.
	 */
	allServices(watchSet?: WatchSet): QueryResult<readonly (readonly InstanceRecord[])[]> {
		return this.#tables.reads.allServices(watchSet);
	}

	/**
	 * Returns the checks of a service's instances, and the node checks that have the service's name, ordered by node, then check ID. The
	 * index follows the rules of `serviceInstances`, and also moves when any such node check changes.
	 */
	serviceChecks(name: string, watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly CheckRecord[]> {
		return this.#tables.reads.serviceChecks(name, watchSet, meta);
	}

	/**
	 * Returns a node with its services, or undefined for an unknown node. The index is that of the last change of the node or its services.
	 */
	nodeServices(name: string, watchSet?: WatchSet): QueryResult<NodeServicesRecord | undefined> {
		return this.#tables.reads.nodeServices(name, watchSet);
	}

	/** Returns a node with its services and checks, or undefined for an unknown node. The index is that of their last change. */
	nodeInfo(name: string, watchSet?: WatchSet): QueryResult<NodeInfoRecord | undefined> {
		return this.#tables.reads.nodeInfo(name, watchSet);
	}

	/** Returns every node like `nodeInfo`, ordered by name. The index is the catalog's. */
	allNodes(watchSet?: WatchSet): QueryResult<readonly NodeInfoRecord[]> {
		return this.#tables.reads.allNodes(watchSet);
	}

	/** Returns the checks of a node, including those of its services, ordered by ID. The index is that of their last change. */
	nodeChecks(name: string, watchSet?: WatchSet): QueryResult<readonly CheckRecord[]> {
		return this.#tables.reads.nodeChecks(name, watchSet);
	}

	/**
	 * Returns the checks with a status, or all for `any`, ordered by node, then check ID. The result is empty for an unknown status. The
	 * index is the table's.
	 */
	checksInState(status: string, watchSet?: WatchSet, meta?: StringMap): QueryResult<readonly CheckRecord[]> {
		return this.#tables.reads.checksInState(status, watchSet, meta);
	}

	/** Returns the same as `services`, like the next methods in slices if that would take long. */
	servicesInSlices(watchSet?: WatchSet, meta?: StringMap): MaybeLater<QueryResult<readonly TaggedService[]>> {
		return this.#tables.reads.servicesInSlices(watchSet, meta);
	}

	allServicesInSlices(watchSet?: WatchSet): MaybeLater<QueryResult<readonly (readonly InstanceRecord[])[]>> {
		return this.#tables.reads.allServicesInSlices(watchSet);
	}

	allNodesInSlices(watchSet?: WatchSet): MaybeLater<QueryResult<readonly NodeInfoRecord[]>> {
		return this.#tables.reads.allNodesInSlices(watchSet);
	}

	checksInStateInSlices(
		status: string,
		watchSet?: WatchSet,
		meta?: StringMap,
	): MaybeLater<QueryResult<readonly CheckRecord[]>> {
		return this.#tables.reads.checksInStateInSlices(status, watchSet, meta);
	}

	/** Returns the instances at an IP address. Instances without an address have their node's. The index is the catalog's. */
	instancesByAddress(address: string, watchSet?: WatchSet): QueryResult<readonly InstanceRecord[]> {
		return this.#tables.reads.instancesByAddress(address, watchSet);
	}

	/**
	 * Returns the record of a key with its index. For a missing key the index is the table's, but its waiters wake only when the key is
	 * created.
	 */
	kvGet(key: string, watchSet?: WatchSet): QueryResult<KvRecord | undefined> {
		return this.#tables.kv.get(key, watchSet);
	}

	/**
	 * Returns every key that begins with `prefix`. The index is that of the newest change below it, including deletes, or the table's if
	 * there was none.
	 */
	kvList(prefix: string, watchSet?: WatchSet): QueryResult<readonly KvRecord[]> {
		return this.#tables.kv.list(prefix, watchSet);
	}

	/**
	 * Returns the names of the keys below `prefix`. With a separator, each is cut after the first one behind the prefix, and equal names
	 * appear once. The index follows the rules of `kvList`.
	 */
	kvKeys(prefix: string, separator: string, watchSet?: WatchSet): QueryResult<readonly string[]> {
		return this.#tables.kv.keys(prefix, separator, watchSet);
	}

	/**
	 * Returns the same as `kvList`. More than 16,384 keys are read in slices, so that other requests do not have to wait, and the promise
	 * resolves with the keys as they were at the time of the call.
	 */
	kvListInSlices(prefix: string, watchSet?: WatchSet): MaybeLater<QueryResult<readonly KvRecord[]>> {
		return this.#tables.kv.listInSlices(prefix, watchSet);
	}

	/** Returns the same as `kvKeys`, in slices like `kvListInSlices`. */
	kvKeysInSlices(prefix: string, separator: string, watchSet?: WatchSet): MaybeLater<QueryResult<readonly string[]>> {
		return this.#tables.kv.keysInSlices(prefix, separator, watchSet);
	}

	session(id: string, watchSet?: WatchSet): QueryResult<SessionRecord | undefined> {
		return this.#tables.sessions.get(id, watchSet);
	}

	sessions(watchSet?: WatchSet): QueryResult<readonly SessionRecord[]> {
		return this.#tables.sessions.list(watchSet);
	}

	/** Returns the first `countMax` keys that a session holds, in byte order. The result cannot be watched. */
	heldKeys(session: string, countMax: number): readonly string[] {
		return this.#tables.kv.heldBy(session, countMax);
	}

	/**
	 * Returns the remembered revisions of a key, oldest first (see `KvHistoryRule`). The index is the newest revision's; without a
	 * revision, it is the table's.
	 */
	kvHistory(key: string, watchSet?: WatchSet): QueryResult<readonly KvRevision[]> {
		return this.#tables.kv.history(key, watchSet);
	}

	/** Returns the remembered revisions that were written at an index, ordered by key. The result cannot be watched. */
	kvRevisionsAt(index: number): readonly KvRevision[] {
		return this.#tables.history.at(index);
	}

	kvHistoryRules(): readonly KvHistoryRule[] {
		return this.#tables.history.rules();
	}

	/** Returns a query or template by ID. The index is the table's. */
	preparedQuery(id: string, watchSet?: WatchSet): QueryResult<PreparedQueryRecord | undefined> {
		return this.#tables.queries.get(id, watchSet);
	}

	/** Returns all queries, ordered by ID. The index is the table's. */
	preparedQueries(watchSet?: WatchSet): QueryResult<readonly PreparedQueryRecord[]> {
		return this.#tables.queries.list(watchSet);
	}

	/**
	 * Finds a query by ID, then by name, then the template whose name is the longest prefix of the given name. The template is returned as
	 * stored, without the name inserted. The result cannot be watched.
	 */
	resolveQuery(idOrName: string): PreparedQueryRecord | undefined {
		return this.#tables.queries.resolve(idOrName);
	}

	/** Returns all coordinates, ordered by node, then segment. The index is the table's. */
	coordinates(watchSet?: WatchSet): QueryResult<readonly CoordinateRecord[]> {
		return this.#tables.coordinates.list(watchSet);
	}

	/** Returns the coordinates of a node, ordered by segment. The index is the table's. */
	nodeCoordinates(node: string, watchSet?: WatchSet): QueryResult<readonly CoordinateRecord[]> {
		return this.#tables.coordinates.node(node, watchSet);
	}

	autopilot(): QueryResult<(AutopilotRecord & WithLostServers) | undefined> {
		return this.#tables.autopilot.get();
	}

	/** Counts the records of the catalog. The result cannot be watched. */
	catalogUsage(): QueryResult<CatalogUsage> {
		return catalogUsage(this.#tables.catalog);
	}

	authority(watchSet?: WatchSet): QueryResult<AuthorityRecord | undefined> {
		watchSet?.addTable(this.#watches, "authority");
		return this.#tables.authority.get();
	}

	/** Policies, roles and tokens. Do not keep the object, because restoring a snapshot replaces it. */
	get acl(): AclTables {
		return this.#tables.acl;
	}

	/** Returns the latest changes, newest first. The index is that of the newest one. */
	timeline(
		question: TimelineQuestion,
		watchSet?: WatchSet,
		mayRead: (change: ChangeRecord) => boolean = () => true,
	): QueryResult<TimelineRecord> {
		watchSet?.addTable(this.#watches, "timeline");
		const { timeline, catalog, history } = this.#tables;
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
		return this.#tables.timeline.lastChangedMs(kind, name);
	}

	/** Returns the leader that the timeline knows, or an empty string. */
	notedLeader(): string {
		return this.#tables.timeline.leader;
	}

	/** Returns numbers for metrics and limits. */
	counts(): { readonly kv: number; readonly watchedTopics: number } {
		return { kv: this.#tables.kv.size, watchedTopics: this.#watches.size };
	}

	/**
	 * Writes a node with a service and checks. Errors: `NODE_NAME_TAKEN`, `SERVICE_UNKNOWN` (a check names a service that the node does not
	 * have).
	 */
	register(index: number, registration: Registration, origin?: WriteOrigin): void {
		this.#recorded(index, origin, () => register(this.#tables.catalog, index, registration));
		this.#tellEnded();
	}

	/** Removes a node with its services, checks and sessions, a service with its checks, or one check. Succeeds if it does not exist. */
	deregister(index: number, deregistration: Deregistration, origin?: WriteOrigin): void {
		this.#recorded(index, origin, () => deregister(this.#tables.catalog, index, deregistration));
		this.#tellEnded();
	}

	/**
	 * Writes or deletes keys. Returns false if the condition of cas, lock, unlock or delete-cas does not hold. Fails with `SESSION_UNKNOWN`
	 * (lock).
	 */
	kvWrite(index: number, write: KvWrite, origin?: WriteOrigin): boolean {
		const happened = this.#recorded(index, origin, () => this.#tables.kv.write(index, write, origin));
		if (!this.#tables.history.isComplete) this.#catchingUp ??= this.#catchUp();
		return happened;
	}

	/**
	 * Completes the last write, if it is a large recursive delete, in slices. Its result can be read before that, but the next write has to
	 * wait: it would do the rest in one piece. Returns undefined if the next write need not wait.
	 */
	completeWrite(): Promise<void> | undefined {
		const { kv, history } = this.#tables;
		return kv.hasDeletedKeysLeft || history.isFarBehind ? this.#completeWrite() : undefined;
	}

	/**
	 * Returns undefined if the history has all deleted keys, otherwise a promise that resolves then. Snapshots and `kvRevisionsAt` should wait
	 * for it, because they would do the rest in one piece.
	 */
	settled(): Promise<void> | undefined {
		return this.#catchingUp ?? this.completeWrite();
	}

	async #completeWrite(): Promise<void> {
		while (this.#tables.kv.hasDeletedKeysLeft) {
			await this.#watches.pause();
			this.#tables.kv.noteDeleted(deletedPerSlice);
		}
		while (this.#tables.history.isFarBehind) await this.#watches.pause();
	}

	async #catchUp(): Promise<void> {
		while (!this.#tables.history.isComplete) {
			await this.#watches.pause();
			// The next write waits for the tombstones, but not for the history.
			if (!this.#tables.kv.hasDeletedKeysLeft) this.#tables.history.catchUp(revisionsPerSlice);
		}
		this.#catchingUp = undefined;
	}

	/** Replaces the rules and forgets the revisions that the new ones do not keep. */
	setKvHistoryRules(rules: readonly KvHistoryRule[]): void {
		this.#tables.history.setRules(rules);
	}

	/** Creates a session. Errors: `NODE_UNKNOWN`, `SESSION_INVALID` (a check is missing or critical), `SESSION_EXISTS`. */
	sessionCreate(index: number, session: SessionContent, origin?: WriteOrigin): void {
		requireLivingChecks(this.#tables, session);
		const created = this.#recorded(index, origin, () => {
			const { sessions, catalog, timeline } = this.#tables;
			sessions.create(index, session);
			const record = sessions.get(session.id, undefined).value;
			if (record === undefined) return undefined;
			timeline.add(sessionChange(record, true));
			setSessionChecks(catalog, index, record, true);
			return record;
		});
		if (created !== undefined) for (const observer of this.#observers) observer.sessionCreated?.(created);
	}

	/** Ends a session, and releases or deletes its keys. Does nothing if the session does not exist. */
	sessionDestroy(index: number, id: string, origin?: WriteOrigin): void {
		this.#recorded(index, origin, () => this.#tables.sessions.destroy(index, id));
		this.#tellEnded();
	}

	/** Adds a change of the leader to the timeline. */
	leaderChanged(index: number, node: string, origin: WriteOrigin | undefined): void {
		this.#recorded(index, origin, () => this.#tables.timeline.leaderChanged(node));
	}

	/**
	 * Creates or replaces a query; with `existing`, only replaces it. Errors: `QUERY_INVALID` (another query has the name),
	 * `SESSION_UNKNOWN`, `QUERY_UNKNOWN` (it does not exist, but should).
	 */
	querySet(index: number, query: PreparedQueryContent, existing: boolean): void {
		const { queries, sessions } = this.#tables;
		if (existing && queries.get(query.id, undefined).value === undefined) throw queryUnknown(query.id);
		if (query.session !== "" && !sessions.has(query.session))
			throw new DiscoError("SESSION_UNKNOWN", `invalid session ${JSON.stringify(query.session)}`);
		queries.set(index, query);
	}

	/** Deletes a query. Fails with `QUERY_UNKNOWN`. */
	queryDelete(index: number, id: string): void {
		if (this.#tables.queries.get(id, undefined).value === undefined) throw queryUnknown(id);
		this.#tables.queries.delete(index, id);
	}

	/** Writes coordinates. Those of unknown nodes are ignored. */
	coordinatesUpdate(index: number, updates: readonly CoordinateRecord[]): void {
		for (const update of updates) {
			const node = this.#tables.catalog.node(update.node)?.node;
			if (node !== undefined) this.#tables.coordinates.set(index, { ...update, node });
		}
	}

	/**
	 * Replaces the settings of autopilot. With `expected`, it does so only if the record's `modifyIndex` is that number (0: no record
	 * exists), and otherwise returns false.
	 */
	autopilotSet(index: number, content: AutopilotContent & WithLostServers, expected?: number): boolean {
		return this.#tables.autopilot.set(index, content, expected);
	}

	/** Stores the certificate authority. Returns false and keeps the existing one if there is one. */
	authorityCreate(index: number, content: AuthorityContent): boolean {
		const isNew = this.#tables.authority.create(index, content);
		if (isNew) this.#watches.changed("table", "authority");
		return isNew;
	}

	/** The authority that signs the agents' certificates, the join tokens and the admitted agents. */
	get membership(): MembershipTable {
		return this.#tables.membership;
	}

	membershipChange(index: number, change: MembershipChange): boolean {
		const happened = this.#tables.membership.apply(index, change);
		if (happened) for (const observer of this.#observers) observer.membershipChanged?.();
		return happened;
	}

	/** Makes all changes, or none if one of them fails or its condition does not hold; then it returns false. Fails as `AclTables` does. */
	aclChange(index: number, changes: readonly AclChange[]): boolean {
		return this.#transaction(
			() => changes.every((change) => this.#tables.acl.apply(index, change)),
			(happened) => happened,
			{ index, origin: undefined },
		);
	}

	/** Executes all operations, or none if one of them fails (see `TxnOutcome`). */
	txn(index: number, operations: readonly TxnOperation[], origin?: WriteOrigin): TxnOutcome {
		return this.#transaction(
			() => executeTxn({ tables: this.#tables, index, origin }, operations),
			({ errors }) => errors.length === 0,
			{ index, origin },
		);
	}

	/** Executes a transaction that only reads. The caller must not pass operations that write. */
	txnRead(operations: readonly TxnOperation[]): TxnOutcome {
		return executeTxn({ tables: this.#tables, index: 0, origin: undefined }, operations);
	}

	/** Returns the current state. This costs nothing: later writes do not change the snapshot and do not have to wait for its reader. */
	snapshot(): StateSnapshot {
		this.#tables.kv.noteDeleted();
		return { records: snapshotRecords(this.#tables) };
	}

	/**
	 * Begins to replace the whole state with the records of a snapshot. Until `finish`, the store answers from the old state. With `kept`, the
	 * membership stays.
	 */
	restore(kept?: KeptMembership): StateRestore {
		const tables = this.#newTables();
		const tombstones: Tombstone[] = [];
		const rules: KvHistoryRule[] = [];
		let indexes: StateIndexes | undefined;
		return {
			add: (record) => {
				if (record.kind === "indexes") {
					const { timeline, ...values } = record.value;
					indexes = values;
					if (timeline !== undefined) tables.timeline.load(timeline);
				} else if (record.kind === "tombstone") tombstones.push(record.value);
				else loadRecord(tables, rules, record);
			},
			finish: () => {
				if (indexes === undefined)
					throw new DiscoError("SNAPSHOT_INVALID", "the snapshot holds no indexes: it is cut short");
				tables.catalog.loadIndexes(indexes.catalog);
				tables.kv.loadIndexes(indexes.kv, indexes.tombstoneFloor, tombstones);
				tables.sessions.loadIndex(indexes.sessions);
				tables.queries.loadIndex(indexes.queries);
				tables.coordinates.loadIndex(indexes.coordinates);
				tables.history.loadRules(rules);
				this.#tables = kept === undefined ? tables : withKeptMembership(tables, this.#tables, kept);
				this.#watches.allChanged();
				for (const observer of this.#observers) observer.restored?.();
			},
		};
	}

	/** Runs a write that consists of several changes, and undoes all of them if it fails or if its outcome did not succeed. */
	#transaction<Outcome>(
		run: () => Outcome,
		succeeded: (outcome: Outcome) => boolean,
		{ index, origin }: { readonly index: number; readonly origin: WriteOrigin | undefined },
	): Outcome {
		const { journal, timeline, history, kv } = this.#tables;
		kv.noteDeleted();
		journal.begin();
		timeline.begin(index, origin);
		this.#watches.hold();
		let happened = false;
		try {
			const outcome = run();
			happened = succeeded(outcome);
			return outcome;
		} finally {
			if (happened) journal.commit();
			else {
				journal.rollback();
				this.#ended = [];
			}
			history.compact();
			this.#watches.release(happened);
			if (timeline.end(happened)) this.#watches.changed("table", "timeline");
			this.#tellEnded();
		}
	}

	/** Runs a write, and adds its changes to the timeline if it succeeds. */
	#recorded<Result>(index: number, origin: WriteOrigin | undefined, write: () => Result): Result {
		const { timeline, kv } = this.#tables;
		kv.noteDeleted();
		timeline.begin(index, origin);
		let happened = false;
		try {
			const result = write();
			happened = true;
			return result;
		} finally {
			if (timeline.end(happened)) this.#watches.changed("table", "timeline");
		}
	}

	#newTables(): Tables {
		return newTables(this.#watches, this.#hashSecret, (end) => this.#ended.push(end));
	}

	#tellEnded(): void {
		if (this.#ended.length === 0) return;
		const ended = this.#ended;
		this.#ended = [];
		for (const end of ended) for (const observer of this.#observers) observer.sessionEnded?.(end);
	}
}

/**
 * Receives the sessions' beginnings and ends, for data that is not part of the state: TTLs and lock-delays. The methods are called within
 * the write and must not write themselves.
 */
export interface StateObserver {
	readonly sessionCreated?: (session: SessionRecord) => void;
	readonly sessionEnded?: (end: SessionEnd) => void;
	/** Called after an agent or a join token was added, changed or removed. */
	readonly membershipChanged?: () => void;
	/** Called after a snapshot replaced the whole state. */
	readonly restored?: () => void;
}

/**
 * Fails if the session's node or one of its checks is missing, or if a check is critical. The texts are those that Consul was recorded
 * with (test/conformance/http/scenarios/session.json).
 */
function requireLivingChecks({ catalog }: Tables, session: SessionContent): void {
	const { node } = session;
	if (catalog.node(node) === undefined) throw new DiscoError("NODE_UNKNOWN", "Missing node registration");
	for (const checkId of checksOfSession(session)) {
		const check = catalog.check(node, checkId);
		if (check === undefined) throw new DiscoError("SESSION_INVALID", `Missing check '${checkId}' registration`);
		// A check that follows a session passes as soon as the session exists.
		if (check.status === "critical" && !followsSession(check))
			throw new DiscoError("SESSION_INVALID", `Check '${checkId}' is in critical state`);
	}
}

function queryUnknown(id: string): DiscoError {
	return new DiscoError("QUERY_UNKNOWN", `Cannot modify non-existent prepared query: '${id}'`);
}

function loadRecord(
	tables: Tables,
	rules: KvHistoryRule[],
	record: Exclude<SnapshotRecord, { kind: "indexes" | "tombstone" }>,
): void {
	switch (record.kind) {
		case "kv":
			tables.kv.load(record.value);
			break;
		case "kv-revision":
			tables.history.load(withSharedValue(record.value, tables.kv));
			break;
		case "kv-history-rule":
			rules.push(record.value);
			break;
		case "session":
			tables.sessions.load(record.value);
			break;
		case "query":
			tables.queries.load(record.value);
			break;
		case "coordinate":
			tables.coordinates.load(record.value);
			break;
		case "autopilot":
			tables.autopilot.load(record.value);
			break;
		case "authority":
			tables.authority.load(record.value);
			break;
		case "node":
		case "service":
		case "check":
		case "node-indexes":
		case "service-index":
			tables.catalog.load(record);
			break;
		case "acl-indexes":
		case "acl-policy":
		case "acl-role":
		case "acl-token":
		case "acl-auth-method":
		case "acl-binding-rule":
			tables.acl.load(record);
			break;
		case "membership":
		case "join-token":
		case "admission":
			tables.membership.load(record);
			break;
	}
}

/** Returns a revision that has the same bytes in memory as its key, as before the snapshot, if their values are equal. */
function withSharedValue(revision: KvRevision, kv: KvTable): KvRevision {
	const value = kv.get(revision.key, undefined).value?.value;
	if (value === undefined || revision.value === undefined || !sameBytes(value, revision.value)) return revision;
	return { ...revision, value };
}

/** Copies the tables now, and yields the records as the consumer asks for them. */
function snapshotRecords(tables: Tables): Iterable<SnapshotRecord> {
	const catalog = tables.catalog.snapshot();
	const kv = tables.kv.snapshot();
	const sessions = tables.sessions.snapshot();
	const queries = tables.queries.snapshot();
	const coordinates = tables.coordinates.snapshot();
	const history = tables.history.snapshot();
	const autopilot = tables.autopilot.get().value;
	const authority = tables.authority.get().value;
	const acl = tables.acl.snapshot();
	const timeline = tables.timeline.snapshot();
	const membership = tables.membership.snapshot();
	const indexes = {
		catalog: catalog.indexes,
		kv: kv.index,
		sessions: sessions.index,
		tombstoneFloor: kv.floor,
		queries: queries.index,
		coordinates: coordinates.index,
	};
	return (function* records(): Generator<SnapshotRecord> {
		yield { kind: "indexes", value: indexes };
		for (const part of timeline) yield { kind: "indexes", value: { ...indexes, timeline: part } };
		for (const value of catalog.nodes) yield { kind: "node", value };
		for (const value of catalog.services) yield { kind: "service", value };
		for (const value of catalog.checks) yield { kind: "check", value };
		for (const value of catalog.nodeIndexes) yield { kind: "node-indexes", value };
		for (const value of catalog.serviceIndexes) yield { kind: "service-index", value };
		for (const value of sessions.records) yield { kind: "session", value };
		for (const value of kv.records) yield { kind: "kv", value };
		for (const value of kv.tombstones) yield { kind: "tombstone", value };
		for (const value of queries.records) yield { kind: "query", value };
		for (const value of coordinates.records) yield { kind: "coordinate", value };
		for (const value of history.rules) yield { kind: "kv-history-rule", value };
		for (const value of history.revisions) yield { kind: "kv-revision", value };
		if (autopilot !== undefined) yield { kind: "autopilot", value: autopilot };
		if (authority !== undefined) yield { kind: "authority", value: authority };
		yield* acl;
		yield* membership;
	})();
}
