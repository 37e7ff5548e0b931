import { AclTables } from "./acl/tables.ts";
import type { HashSecret } from "./acl/token-table.ts";
import { AutopilotTable } from "./autopilot-table.ts";
import { CaTable } from "./ca-table.ts";
import { CatalogReads } from "./catalog/reads.ts";
import { CatalogTables } from "./catalog/tables.ts";
import { CoordinateTable } from "./coordinate-table.ts";
import { EnrollmentTable } from "./enrollment-table.ts";
import { Journal } from "./journal.ts";
import { KvHistory } from "./kv/history.ts";
import { KvTable } from "./kv/table.ts";
import { QueryTable } from "./query-table.ts";
import type { SessionRecord } from "./records.ts";
import { setSessionChecks } from "./session-checks.ts";
import { SessionTable } from "./session-table.ts";
import { Timeline } from "./timeline.ts";
import { sessionChange } from "./timeline-changes.ts";
import type { Watches } from "./watches.ts";

/**
 * All tables of the state. They are connected: when a record is removed, the records that depend on it are removed,
 * too.
 */
export interface Tables {
	readonly journal: Journal;
	readonly catalog: CatalogTables;
	readonly reads: CatalogReads;
	readonly kv: KvTable;
	readonly history: KvHistory;
	readonly sessions: SessionTable;
	readonly queries: QueryTable;
	readonly coordinates: CoordinateTable;
	readonly autopilot: AutopilotTable;
	readonly authority: CaTable;
	readonly acl: AclTables;
	readonly timeline: Timeline;
	readonly enrollment: EnrollmentTable;
}

/**
 * Returns the estimated memory used by the records that clients write (see `sizes.ts`). The other tables are not
 * counted, because they have fixed limits or only one entry per node.
 */
export function sizeOfTables({ kv, catalog, sessions, queries, acl }: Tables): number {
	return kv.sizeBytes + catalog.sizeBytes + sessions.sizeBytes + queries.sizeBytes + acl.sizeBytes;
}

/** Returns the estimated memory used by key revisions and tombstones. */
export function sizeOfHistory({ kv, history }: Tables): number {
	return history.memoryBytes + kv.tombstones.sizeBytes;
}

/** A session that ended, with the keys that it had locked. */
export interface SessionEnd {
	readonly session: SessionRecord;
	readonly keys: readonly string[];
}

/**
 * Creates empty tables. `onSessionEnd` is called for each session that ends. In a transaction, it is called before it
 * is known whether the transaction succeeds.
 */
export function newTables(watches: Watches, hashSecret: HashSecret, onSessionEnd: (end: SessionEnd) => void): Tables {
	const journal = new Journal();
	const timeline = new Timeline();
	const queries = new QueryTable(watches, journal);
	const coordinates = new CoordinateTable(watches, journal);

	const sessions: SessionTable = new SessionTable(watches, journal, (index, session) => {
		const isAlive = false;
		timeline.add(sessionChange(session, isAlive));
		queries.sessionEnded(index, session.id);
		const lockedKeys = kv.sessionEnded(index, session.id, session.behavior);
		onSessionEnd({ session, keys: lockedKeys });
		setSessionChecks(catalog, index, session, isAlive);
	});

	const catalog: CatalogTables = new CatalogTables(
		watches,
		{ journal, timeline },
		{
			checkFailedOrRemoved: (index, node, checkId) => sessions.checkFailedOrRemoved(index, node, checkId),
			nodeRemoved: (index, node) => {
				sessions.nodeRemoved(index, node);
				coordinates.nodeRemoved(index, node);
			},
			serviceRemoved: (name) => reads.forgetService(name),
		},
	);
	const reads = new CatalogReads(catalog, watches);

	const history = new KvHistory(journal);
	const kv = new KvTable(watches, { journal, sessions, history, timeline });

	return {
		journal,
		catalog,
		reads,
		kv,
		history,
		sessions,
		queries,
		coordinates,
		autopilot: new AutopilotTable(),
		authority: new CaTable(),
		acl: new AclTables(watches, journal, hashSecret),
		timeline,
		enrollment: new EnrollmentTable(watches),
	};
}
