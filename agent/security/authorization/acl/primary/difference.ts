import { forEachInSteps, type Steps } from "../../../../../lib/async/steps.ts";
import type { AclChange } from "../../../../state/index.ts";

interface Indexed {
	readonly createIndex: number;
	readonly modifyIndex: number;
}

/**
 * Limits on the number of records in one command and on their JSON length. Larger commands would delay other writes.
 */
const batchCountMax = 500;
const batchLengthMax = 256 * 1024;

/** The modify index that each record had in the primary datacenter when it was last replicated. */
export type ReplicatedIndexes = ReadonlyMap<string, number>;

/**
 * Compares this datacenter's ACL records with the primary's, and returns those to write and those to delete. The
 * content of a record is compared only if its index in the primary differs from the one in `copied`. `toLocalRecord`
 * converts a primary's record to the form in which it is stored here. Once the changes have been written, pass the
 * returned `indexes` to the next call as `copied`.
 */
export function* diffRecords<Value extends Indexed, Remote extends Indexed>(
	local: readonly Value[],
	remote: readonly Remote[],
	{
		idOf,
		toLocalRecord,
		copied,
	}: {
		readonly idOf: (record: Value | Remote) => string;
		readonly toLocalRecord: (record: Remote) => Value;
		readonly copied: ReplicatedIndexes;
	},
): Steps<{
	readonly changed: readonly Omit<Value, keyof Indexed>[];
	readonly deleted: readonly Value[];
	readonly indexes: ReplicatedIndexes;
}> {
	const unmatched = new Map<string, Value>();
	const addUnmatched = (record: Value) => {
		unmatched.set(idOf(record), record);
	};
	yield* forEachInSteps(local, addUnmatched);

	const indexes = new Map<string, number>();
	const changed: Omit<Value, keyof Indexed>[] = [];
	const compare = (remoteRecord: Remote) => {
		const id = idOf(remoteRecord);
		const existing = unmatched.get(id);
		unmatched.delete(id);
		indexes.set(id, remoteRecord.modifyIndex);

		if (existing !== undefined && copied.get(id) === remoteRecord.modifyIndex) return;
		const record = toLocalRecord(remoteRecord);
		if (existing === undefined || serializeContent(existing) !== serializeContent(record))
			changed.push(withoutIndexes(record));
	};
	yield* forEachInSteps(remote, compare);

	return { changed, deleted: [...unmatched.values()], indexes };
}

/**
 * Returns the local records whose name is now used by a different record in `changed`. Such a record must have been
 * renamed or deleted in the primary datacenter. Deleting it first avoids a name conflict, and a renamed record is then
 * written again.
 */
export function findNameConflicts<Value extends { readonly id: string; readonly name: string }>(
	local: readonly Value[],
	changed: readonly { readonly id: string; readonly name: string }[],
): readonly Value[] {
	const owners = new Map(changed.map(({ id, name }) => [name.toLowerCase(), id]));
	return local.filter(({ id, name }) => (owners.get(name.toLowerCase()) ?? id) !== id);
}

/**
 * Splits changes into commands of limited size. Batches are built lazily, because building thousands in one go would
 * block other work.
 */
export function* batchChanges<Item>(
	items: readonly Item[],
	toChange: (item: Item) => AclChange,
): Generator<readonly AclChange[]> {
	let batch: AclChange[] = [];
	let length = 0;

	for (const item of items) {
		const change = toChange(item);
		const changeLength = JSON.stringify(change).length;
		if (batch.length === batchCountMax || (batch.length > 0 && length + changeLength > batchLengthMax)) {
			yield batch;
			batch = [];
			length = 0;
		}

		batch.push(change);
		length += changeLength;
	}

	if (batch.length > 0) yield batch;
}

function withoutIndexes<Value extends Indexed>(record: Value): Omit<Value, keyof Indexed> {
	const { createIndex: _, modifyIndex: __, ...content } = record;
	return content;
}

/** Serializes a record's content with its fields sorted, so that records from different sources can be compared. */
function serializeContent(record: Indexed): string {
	return JSON.stringify(Object.entries(withoutIndexes(record)).sort(([a], [b]) => (a < b ? -1 : 1)));
}
