import { DiscoError } from "../../lib/errors.ts";
import type { AclChange } from "./acl/records.ts";
import type { HashSecret } from "./acl/token-table.ts";
import type { CatalogSnapshot, CatalogTables } from "./catalog/tables.ts";
import { deregister, register } from "./catalog/writes.ts";
import type { EnrollmentChange } from "./enrollment-records.ts";
import { type KeptEnrollment, withKeptEnrollment } from "./kept-enrollment.ts";
import { sizesSubtractedPerSlice, tombstonesPerSlice } from "./kv/table.ts";
import type {
	AutopilotContent,
	CaContent,
	CoordinateRecord,
	Deregistration,
	HistoryCounts,
	KvHistoryRule,
	KvRecord,
	KvWrite,
	PreparedQueryContent,
	PreparedQueryRecord,
	Registration,
	SessionContent,
	SessionRecord,
	TxnOperation,
	TxnOutcome,
	WithLostServers,
	WriteOrigin,
} from "./records.ts";
import { isSessionCheck, setSessionChecks } from "./session-checks.ts";
import { checksOfSession } from "./session-table.ts";
import { restoreInto, snapshotRecords } from "./snapshot-tables.ts";
import { StateReads } from "./state-reads.ts";
import type { StateRestore, StateSnapshot } from "./state-snapshot.ts";
import { newTables, type SessionEnd, sizeOfHistory, sizeOfTables, type Tables } from "./tables.ts";
import { sessionChange } from "./timeline-changes.ts";
import { executeTxn } from "./transaction.ts";
import { type ChangeListener, type SliceScheduler, Watches } from "./watches.ts";

/** Number of revisions that the history adds in one slice, which takes a few milliseconds. */
const revisionsPerSlice = 256;
/** Observers are notified of growth in steps of this size. */
const growthStepBytes = 512 * 1024;

/**
 * The replicated, in-memory state of a datacenter's servers.
 *
 * This class has the write methods, and inherits the read methods from `StateReads`. Only `agent/fsm` calls the write
 * methods. They take the log index, which never decreases. Writing content that is already stored neither advances an
 * index nor wakes a blocking query. A write that fails changes nothing.
 *
 * A large recursive KV delete is visible immediately, but leaves three tasks that run in short slices so that they do
 * not block the event loop: adding tombstones, recording the history, and subtracting the keys from `sizeBytes`.
 */
export class StateStore extends StateReads {
	protected readonly watches: Watches;
	readonly #hashSecret: HashSecret;
	readonly #observers: StateObserver[] = [];
	/** Sessions that the current write has ended so far. */
	#endedSessions: SessionEnd[] = [];
	protected tables: Tables;
	/** Resolves once the history has recorded all keys of a large recursive delete. */
	#pendingHistoryUpdate: Promise<void> | undefined;
	/** Resolves once `sizeBytes` no longer includes the keys of a large recursive delete. */
	#pendingSizeUpdate: Promise<void> | undefined;
	/** The size at which observers are next notified of growth. */
	#nextGrowthBytes = growthStepBytes;

	/**
	 * `wakeSlices` schedules a function to run soon, but not immediately, so that blocking queries are woken in batches
	 * after the write has returned. `hashSecret` returns the SHA-256 of a token's secret; tests may pass any
	 * collision-free function.
	 */
	constructor(options: { readonly wakeSlices: SliceScheduler; readonly hashSecret: HashSecret }) {
		super();
		this.watches = new Watches(options.wakeSlices);
		this.#hashSecret = options.hashSecret;
		this.tables = this.#newTables();
	}

	/** Adds an observer, which is notified about sessions, enrollment changes, restores and memory growth. */
	observe(observer: StateObserver): void {
		this.#observers.push(observer);
	}

	/** The number of changes so far. `listen` reports each of them. */
	get changes(): number {
		return this.watches.changes;
	}

	/** The estimated memory used by keys, the catalog, sessions, queries and ACL records. It counts against the quota. */
	get sizeBytes(): number {
		return sizeOfTables(this.tables);
	}

	/** The estimated memory used by key revisions and tombstones. */
	get historyBytes(): number {
		return sizeOfHistory(this.tables);
	}

	/**
	 * Resolves once `sizeBytes` no longer includes the keys of a large recursive delete. Undefined if it includes no such
	 * keys.
	 */
	get pendingSizeUpdate(): Promise<void> | undefined {
		return this.#pendingSizeUpdate;
	}

	historyCounts(): HistoryCounts {
		return { revisions: this.tables.history.count, tombstones: this.tables.kv.tombstones.count };
	}

	/**
	 * Looks up single catalog records. Like `storedKey` and `storedQuery`, it returns plain records, without an index or
	 * a watch.
	 */
	get catalogRecords(): Pick<CatalogTables, "node" | "service" | "check"> {
		return this.tables.catalog;
	}

	storedKey(key: string): KvRecord | undefined {
		return this.tables.kv.get(key, undefined).value;
	}

	storedQuery(id: string): PreparedQueryRecord | undefined {
		return this.tables.queries.get(id, undefined).value;
	}

	/** Sets the only listener, which is called with each change from now on. Pass undefined to remove it. */
	listen(listener: ChangeListener | undefined): void {
		this.watches.onChange = listener;
	}

	/** Like `listen`, but ignores network coordinates, which keep changing in a cluster that is otherwise idle. */
	onActivity(listener: () => void): void {
		this.watches.onActivity = (kind, name) => {
			if (kind !== "table" || name !== "coordinates") listener();
		};
	}

	/** Like `listen`, but reports the names of services whose instances or checks change. */
	onServiceChange(listener: ((name: string) => void) | undefined): void {
		this.watches.onServiceChange = listener;
	}

	/**
	 * Writes a node with a service and checks. Fails with `NODE_NAME_TAKEN`, or with `SERVICE_UNKNOWN` if a check refers
	 * to a service that the node does not have.
	 */
	register(index: number, registration: Registration, origin?: WriteOrigin): void {
		this.#runWrite(index, origin, () => register(this.tables.catalog, index, registration));
		this.#notifyEndedSessions();
	}

	/**
	 * Removes a node with its services, checks and sessions, a service with its checks, or one check. Succeeds even if
	 * the target does not exist.
	 */
	deregister(index: number, deregistration: Deregistration, origin?: WriteOrigin): void {
		this.#runWrite(index, origin, () => deregister(this.tables.catalog, index, deregistration));
		this.#notifyEndedSessions();
	}

	/**
	 * Writes or deletes keys. Returns false if the condition of a cas, lock, unlock or delete-cas is not met. A lock can
	 * fail with `SESSION_UNKNOWN`.
	 */
	kvWrite(index: number, write: KvWrite, origin?: WriteOrigin): boolean {
		const isApplied = this.#runWrite(index, origin, () => this.tables.kv.write(index, write, origin));
		if (!this.tables.history.isComplete) this.#pendingHistoryUpdate ??= this.#catchUpHistory();
		if (this.tables.kv.hasPendingSizes) this.#pendingSizeUpdate ??= this.#subtractDeletedSizes();
		return isApplied;
	}

	/**
	 * If the last write was a large recursive delete, does its remaining work in slices and returns a promise for the end
	 * of that work. Reads can go ahead, but the next write should wait, because it would otherwise do all the remaining
	 * work in one blocking step. Returns undefined if the next write does not need to wait.
	 */
	completeWrite(): Promise<void> | undefined {
		const { kv, history } = this.tables;
		return kv.hasPendingTombstones || history.isFarBehind ? this.#completeWrite() : undefined;
	}

	/**
	 * Returns a promise that resolves once the history has recorded all keys of a large recursive delete, or undefined if
	 * nothing is pending. Callers of `snapshot` and `kvRevisionsAt` should wait for it, because these methods would
	 * otherwise do all the remaining work in one blocking step.
	 */
	settled(): Promise<void> | undefined {
		return this.#pendingHistoryUpdate ?? this.completeWrite();
	}

	async #completeWrite(): Promise<void> {
		while (this.tables.kv.hasPendingTombstones) {
			await this.watches.pause();
			this.tables.kv.addPendingTombstones(tombstonesPerSlice);
		}
		while (this.tables.history.isFarBehind) await this.watches.pause();
	}

	async #catchUpHistory(): Promise<void> {
		while (!this.tables.history.isComplete) {
			await this.watches.pause();
			// Let the tombstones go first, because the next write waits for them, but usually not for the history.
			if (!this.tables.kv.hasPendingTombstones) this.tables.history.catchUp(revisionsPerSlice);
		}
		this.#pendingHistoryUpdate = undefined;
	}

	async #subtractDeletedSizes(): Promise<void> {
		while (this.tables.kv.hasPendingSizes) {
			await this.watches.pause();
			this.tables.kv.subtractDeletedSizes(sizesSubtractedPerSlice);
		}
		this.#pendingSizeUpdate = undefined;
	}

	/** Drops the oldest revisions and tombstones until at most the given numbers are left. */
	trimToNewest({ revisions, tombstones }: HistoryCounts): void {
		const { kv, history } = this.tables;
		kv.addPendingTombstones();
		history.trimToNewest(revisions);
		kv.tombstones.trimToNewest(tombstones);
	}

	/**
	 * Notifies the observers if the state has grown by `growthStepBytes` since the last notification. Called after each
	 * command, and during a restore with the tables that are being filled.
	 */
	reportGrowth(tables = this.tables): void {
		// During a restore, the new tables need memory in addition to the current ones.
		const restoringBytes = tables === this.tables ? 0 : sizeOfTables(tables) + sizeOfHistory(tables);
		const bytes = this.sizeBytes + this.historyBytes + restoringBytes;

		const hasGrown = bytes >= this.#nextGrowthBytes;
		const hasShrunk = bytes + growthStepBytes < this.#nextGrowthBytes;
		// Also move the threshold down after the state has shrunk, so that renewed growth is reported.
		if (hasGrown || hasShrunk) this.#nextGrowthBytes = bytes + growthStepBytes;
		if (hasGrown) for (const observer of this.#observers) observer.grew?.();
	}

	/** Replaces the history rules, and drops the revisions that the new rules do not keep. */
	setKvHistoryRules(rules: readonly KvHistoryRule[]): void {
		this.tables.history.setRules(rules);
	}

	/**
	 * Creates a session. Fails with `NODE_UNKNOWN`, `SESSION_INVALID` (a check is missing or critical) or
	 * `SESSION_EXISTS`.
	 */
	sessionCreate(index: number, session: SessionContent, origin?: WriteOrigin): void {
		requireHealthyChecks(this.tables, session);

		const created = this.#runWrite(index, origin, () => {
			const { sessions, catalog, timeline } = this.tables;
			sessions.create(index, session);
			const record = sessions.get(session.id, undefined).value;
			if (record === undefined) return undefined;

			const isAlive = true;
			timeline.add(sessionChange(record, isAlive));
			setSessionChecks(catalog, index, record, isAlive);
			return record;
		});

		if (created !== undefined) for (const observer of this.#observers) observer.sessionCreated?.(created);
	}

	/** Ends a session, and releases or deletes its keys. Does nothing if the session does not exist. */
	sessionDestroy(index: number, id: string, origin?: WriteOrigin): void {
		this.#runWrite(index, origin, () => this.tables.sessions.destroy(index, id));
		this.#notifyEndedSessions();
	}

	/** Adds a leader change to the timeline. */
	leaderChanged(index: number, node: string, origin: WriteOrigin | undefined): void {
		this.#runWrite(index, origin, () => this.tables.timeline.leaderChanged(node));
	}

	/**
	 * Creates or replaces a query. With `mustExist`, it only replaces one. Fails with `QUERY_INVALID` (another query has
	 * the name), `SESSION_UNKNOWN` or `QUERY_UNKNOWN` (the query to replace does not exist).
	 */
	querySet(index: number, query: PreparedQueryContent, mustExist: boolean): void {
		const { queries, sessions } = this.tables;
		if (mustExist && queries.get(query.id, undefined).value === undefined) throw queryUnknown(query.id);
		if (query.session !== "" && !sessions.has(query.session))
			throw new DiscoError("SESSION_UNKNOWN", `invalid session ${JSON.stringify(query.session)}`);
		queries.set(index, query);
	}

	/** Deletes a query. Fails with `QUERY_UNKNOWN`. */
	queryDelete(index: number, id: string): void {
		if (this.tables.queries.get(id, undefined).value === undefined) throw queryUnknown(id);
		this.tables.queries.delete(index, id);
	}

	/** Writes coordinates, ignoring those of unknown nodes. */
	coordinatesUpdate(index: number, updates: readonly CoordinateRecord[]): void {
		for (const update of updates) {
			const node = this.tables.catalog.node(update.node)?.node;
			if (node !== undefined) this.tables.coordinates.set(index, { ...update, node });
		}
	}

	/**
	 * Replaces the autopilot settings. If `expectedIndex` is set and differs from the record's `modifyIndex` (0: no
	 * record exists), it changes nothing and returns false.
	 */
	autopilotSet(index: number, content: AutopilotContent & WithLostServers, expectedIndex?: number): boolean {
		return this.tables.autopilot.set(index, content, expectedIndex);
	}

	/** Stores the CA. If a CA already exists, keeps it and returns false. */
	authorityCreate(index: number, content: CaContent): boolean {
		const isNew = this.tables.authority.create(index, content);
		if (isNew) this.watches.changed("table", "authority");
		return isNew;
	}

	enrollmentChange(index: number, change: EnrollmentChange): boolean {
		const isApplied = this.tables.enrollment.apply(index, change);
		if (isApplied) for (const observer of this.#observers) observer.enrollmentChanged?.();
		return isApplied;
	}

	/**
	 * Applies all changes, or none of them. Returns false if the condition of a change is not met. Errors thrown by
	 * `AclTables` propagate to the caller.
	 */
	aclChange(index: number, changes: readonly AclChange[]): boolean {
		return this.#transaction(
			() => changes.every((change) => this.tables.acl.apply(index, change)),
			(isApplied) => isApplied,
			{ index, origin: undefined },
		);
	}

	/** Executes all operations, or none if one of them fails (see `TxnOutcome`). */
	txn(index: number, operations: readonly TxnOperation[], origin?: WriteOrigin): TxnOutcome {
		return this.#transaction(
			() => executeTxn({ tables: this.tables, index, origin }, operations),
			({ errors }) => errors.length === 0,
			{ index, origin },
		);
	}

	/**
	 * Returns the current state at almost no cost. Later writes do not change the snapshot and do not have to wait for
	 * its reader.
	 */
	snapshot(): StateSnapshot {
		this.tables.kv.addPendingTombstones();
		return { records: snapshotRecords(this.tables) };
	}

	/** Returns a view of the catalog that later writes do not change. */
	catalogSnapshot(): CatalogSnapshot {
		return this.tables.catalog.snapshot();
	}

	/**
	 * Starts replacing the whole state with the records of a snapshot. Until `finish`, the store serves reads from the
	 * old state. If `keptEnrollment` is set, the current agents, join tokens and CAs are preserved.
	 */
	restore(keptEnrollment?: KeptEnrollment): StateRestore {
		const tables = this.#newTables();
		const { add, finish } = restoreInto(tables, () => {
			this.tables = keptEnrollment === undefined ? tables : withKeptEnrollment(tables, this.tables, keptEnrollment);
			this.watches.allChanged();
			for (const observer of this.#observers) observer.onRestored?.();
		});

		return {
			add: (record) => {
				add(record);
				this.reportGrowth(tables);
			},
			finish,
		};
	}

	/**
	 * Runs a write that consists of several changes, and undoes all of them if it throws or if `succeeded` returns false
	 * for its outcome.
	 */
	#transaction<Outcome>(
		run: () => Outcome,
		succeeded: (outcome: Outcome) => boolean,
		{ index, origin }: { readonly index: number; readonly origin: WriteOrigin | undefined },
	): Outcome {
		const { journal, timeline, history, kv } = this.tables;
		// A write needs all tombstones of an earlier recursive delete to be in place.
		kv.addPendingTombstones();
		journal.begin();
		timeline.begin(index, origin);
		this.watches.hold();

		let isApplied = false;
		try {
			const outcome = run();
			isApplied = succeeded(outcome);
			return outcome;
		} finally {
			if (isApplied) journal.commit();
			else {
				journal.rollback();
				this.#endedSessions = [];
			}

			history.compact();
			this.watches.release(isApplied);
			if (timeline.end(isApplied)) this.watches.changed("table", "timeline");
			this.#notifyEndedSessions();
		}
	}

	/** Runs a write, and adds its changes to the timeline if it succeeds. */
	#runWrite<Result>(index: number, origin: WriteOrigin | undefined, write: () => Result): Result {
		const { timeline, kv } = this.tables;
		// A write needs all tombstones of an earlier recursive delete to be in place.
		kv.addPendingTombstones();
		timeline.begin(index, origin);

		let isApplied = false;
		try {
			const result = write();
			isApplied = true;
			return result;
		} finally {
			if (timeline.end(isApplied)) this.watches.changed("table", "timeline");
		}
	}

	#newTables(): Tables {
		return newTables(this.watches, this.#hashSecret, (end) => this.#endedSessions.push(end));
	}

	#notifyEndedSessions(): void {
		if (this.#endedSessions.length === 0) return;
		const ended = this.#endedSessions;
		this.#endedSessions = [];
		for (const end of ended) for (const observer of this.#observers) observer.sessionEnded?.(end);
	}
}

/**
 * Receives events from the store, in order to maintain data that is not part of the replicated state, such as session
 * TTLs and lock-delays. The methods are called during the write, and must not write to the store themselves.
 */
export interface StateObserver {
	readonly sessionCreated?: (session: SessionRecord) => void;
	readonly sessionEnded?: (end: SessionEnd) => void;
	/** Called after an agent or a join token was added, changed or removed. */
	readonly enrollmentChanged?: () => void;
	/** Called after a snapshot replaced the whole state. */
	readonly onRestored?: () => void;
	/** Called whenever the state, including one that is being restored, has grown by another half MiB. */
	readonly grew?: () => void;
}

/**
 * Fails if the session's node or one of its checks is missing, or if a check is critical. The error texts were recorded
 * from Consul (test/conformance/http/scenarios/session.json).
 */
function requireHealthyChecks({ catalog }: Tables, session: SessionContent): void {
	const { node } = session;
	if (catalog.node(node) === undefined) throw new DiscoError("NODE_UNKNOWN", "Missing node registration");

	for (const checkId of checksOfSession(session)) {
		const check = catalog.check(node, checkId);
		if (check === undefined) throw new DiscoError("SESSION_INVALID", `Missing check '${checkId}' registration`);
		// A check that tracks a session may still be critical, because it starts passing only once the session exists.
		if (check.status === "critical" && !isSessionCheck(check))
			throw new DiscoError("SESSION_INVALID", `Check '${checkId}' is in critical state`);
	}
}

function queryUnknown(id: string): DiscoError {
	return new DiscoError("QUERY_UNKNOWN", `Cannot modify non-existent prepared query: '${id}'`);
}
