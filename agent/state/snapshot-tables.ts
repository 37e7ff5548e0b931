import { sameBytes } from "../../lib/collections/bytes.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { KvTable } from "./kv/table.ts";
import type { Tombstone } from "./kv/tombstones.ts";
import type { KvHistoryRule, KvRevision } from "./records.ts";
import type { SnapshotRecord, StateIndexes, StateRestore } from "./state-snapshot.ts";
import type { Tables } from "./tables.ts";

/** Loads the records of a snapshot into empty tables, and calls `onLoaded` when they are complete. */
export function restoreInto(tables: Tables, onLoaded: () => void): StateRestore {
	// Tombstones and history rules are collected first, and then loaded together in `finish`.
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
				throw new DiscoError("SNAPSHOT_INVALID", "the snapshot is truncated: it contains no indexes");

			tables.catalog.loadIndexes(indexes.catalog);
			tables.kv.loadIndexes(indexes.kv, indexes.tombstoneFloor, tombstones);
			tables.sessions.loadIndex(indexes.sessions);
			tables.queries.loadIndex(indexes.queries);
			tables.coordinates.loadIndex(indexes.coordinates);
			tables.history.loadRules(rules);

			onLoaded();
		},
	};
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
			tables.enrollment.load(record);
			break;
	}
}

/**
 * If a revision's value equals its key's current value, returns a revision that shares those bytes in memory, as it did
 * before the snapshot.
 */
function withSharedValue(revision: KvRevision, kv: KvTable): KvRevision {
	const value = kv.get(revision.key, undefined).value?.value;
	if (value === undefined || revision.value === undefined || !sameBytes(value, revision.value)) return revision;
	// Use `Object.assign` instead of a spread. V8 gives each frozen copy made with a spread its own hidden class, which
	// costs memory and slows down the next snapshot.
	return Object.assign({}, revision, { value });
}

/**
 * Returns the records for a snapshot. The tables are copied immediately, so later writes do not affect the result, but
 * the records are produced lazily.
 */
export function snapshotRecords(tables: Tables): Iterable<SnapshotRecord> {
	const catalog = tables.catalog.snapshot();
	const kv = tables.kv.snapshot();
	const sessions = tables.sessions.snapshot();
	const queries = tables.queries.snapshot();
	const coordinates = tables.coordinates.snapshot();
	const history = tables.history.snapshot();
	const autopilot = tables.autopilot.get().value;
	const ca = tables.authority.get().value;
	const acl = tables.acl.snapshot();
	const timeline = tables.timeline.snapshot();
	const enrollment = tables.enrollment.snapshot();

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
		if (ca !== undefined) yield { kind: "authority", value: ca };
		yield* acl;
		yield* enrollment;
	})();
}
