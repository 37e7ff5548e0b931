import { forEachInSteps, type Steps } from "../../../../../lib/async/steps.ts";
import type { AclChange } from "../../../../state/index.ts";

interface Indexed {
	readonly createIndex: number;
	readonly modifyIndex: number;
}

/** Records that one command writes, and the length of their text. Larger commands would delay other writes. */
const batchCountMax = 500;
const batchLengthMax = 256 * 1024;

/** The modify index of each record in the primary datacenter when it was last copied. */
export type CopiedIndexes = ReadonlyMap<string, number>;

/**
 * Compares the records of this datacenter with those of the primary one. Only records that have changed there since the last copy are read.
 * `recordOf` returns a record as it is stored here. `indexes` are those to pass to the next comparison, after the changes were written.
 */
export function* difference<Value extends Indexed, There extends Indexed>(
	here: readonly Value[],
	there: readonly There[],
	{
		idOf,
		recordOf,
		copied,
	}: {
		readonly idOf: (record: Value | There) => string;
		readonly recordOf: (record: There) => Value;
		readonly copied: CopiedIndexes;
	},
): Steps<{
	readonly changed: readonly Omit<Value, keyof Indexed>[];
	readonly deleted: readonly Value[];
	readonly indexes: CopiedIndexes;
}> {
	const others = new Map<string, Value>();
	const addOther = (record: Value) => {
		others.set(idOf(record), record);
	};
	yield* forEachInSteps(here, addOther);
	const indexes = new Map<string, number>();
	const changed: Omit<Value, keyof Indexed>[] = [];
	const compare = (found: There) => {
		const id = idOf(found);
		const present = others.get(id);
		others.delete(id);
		indexes.set(id, found.modifyIndex);
		if (present !== undefined && copied.get(id) === found.modifyIndex) return;
		const record = recordOf(found);
		if (present === undefined || contentText(present) !== contentText(record)) changed.push(contentOf(record));
	};
	yield* forEachInSteps(there, compare);
	return { changed, deleted: [...others.values()], indexes };
}

/** Returns the records here that still have a name which a changed record gets. They have changed, too, so they are written again. */
export function renamedHolders<Value extends { readonly id: string; readonly name: string }>(
	here: readonly Value[],
	changed: readonly { readonly id: string; readonly name: string }[],
): readonly Value[] {
	const owners = new Map(changed.map(({ id, name }) => [name.toLowerCase(), id]));
	return here.filter(({ id, name }) => (owners.get(name.toLowerCase()) ?? id) !== id);
}

/** Splits changes into commands of limited size. Each one is made when it is needed, because thousands would block other work. */
export function* changeBatches<Item>(
	items: readonly Item[],
	changeOf: (item: Item) => AclChange,
): Generator<readonly AclChange[]> {
	let batch: AclChange[] = [];
	let length = 0;
	for (const item of items) {
		const change = changeOf(item);
		const ownLength = JSON.stringify(change).length;
		if (batch.length === batchCountMax || (batch.length > 0 && length + ownLength > batchLengthMax)) {
			yield batch;
			batch = [];
			length = 0;
		}
		batch.push(change);
		length += ownLength;
	}
	if (batch.length > 0) yield batch;
}

function contentOf<Value extends Indexed>(record: Value): Omit<Value, keyof Indexed> {
	const { createIndex: _, modifyIndex: __, ...content } = record;
	return content;
}

/** Returns the content as text, with the fields in the same order for records from different sources. */
function contentText(record: Indexed): string {
	return JSON.stringify(Object.entries(contentOf(record)).sort(([a], [b]) => (a < b ? -1 : 1)));
}
