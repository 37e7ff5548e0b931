import type { AclSnapshotRecord } from "./acl/records.ts";
import type { CatalogIndexes, CatalogRecord } from "./catalog/tables.ts";
import type { EnrollmentSnapshotRecord } from "./enrollment-records.ts";
import type { Tombstone } from "./kv/tombstones.ts";
import type {
	AutopilotRecord,
	CaRecord,
	CoordinateRecord,
	KvHistoryRule,
	KvRecord,
	KvRevision,
	PreparedQueryRecord,
	SessionRecord,
} from "./records.ts";
import type { TimelineSnapshot } from "./timeline-records.ts";

/** Index of the last change of each table, and other values that cannot be derived from the records. */
export interface StateIndexes {
	readonly catalog: CatalogIndexes;
	readonly kv: number;
	readonly sessions: number;
	/** Tombstones up to this index have been dropped. */
	readonly tombstoneFloor: number;
	readonly queries: number;
	readonly coordinates: number;
	/**
	 * One part of the timeline (the log of recent changes). Each part is stored in an additional `indexes` record, which
	 * repeats the indexes, because disco 0.1.0 would reject a new kind of record. That version takes the indexes from the
	 * last such record and ignores this field.
	 */
	readonly timeline?: TimelineSnapshot;
}

/** One record of a snapshot. A restore accepts the records in any order. */
export type SnapshotRecord =
	| { readonly kind: "indexes"; readonly value: StateIndexes }
	| CatalogRecord
	| { readonly kind: "kv"; readonly value: KvRecord }
	| { readonly kind: "tombstone"; readonly value: Tombstone }
	| { readonly kind: "session"; readonly value: SessionRecord }
	| { readonly kind: "query"; readonly value: PreparedQueryRecord }
	| { readonly kind: "coordinate"; readonly value: CoordinateRecord }
	| { readonly kind: "kv-history-rule"; readonly value: KvHistoryRule }
	| { readonly kind: "kv-revision"; readonly value: KvRevision }
	| { readonly kind: "autopilot"; readonly value: AutopilotRecord }
	| { readonly kind: "authority"; readonly value: CaRecord }
	| AclSnapshotRecord
	| EnrollmentSnapshotRecord;

/** A consistent view of the whole state at one moment, however long it takes to read. */
export interface StateSnapshot {
	/** Can be iterated only once. */
	readonly records: Iterable<SnapshotRecord>;
}

/** Restores a snapshot. The caller can pause between records, because the store does not change until `finish`. */
export interface StateRestore {
	add(record: SnapshotRecord): void;
	/** Replaces the store's content and wakes every waiter. */
	finish(): void;
}
