import { type Steps, sharedSteps } from "../../../lib/async/steps.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { byteOrderKey } from "../byte-order.ts";
import type { DeletedTree } from "../deleted-tree.ts";
import { LastLists } from "../last-lists.ts";
import type { OrderedMap } from "../ordered-map.ts";
import { PrefixMap } from "../prefix-map.ts";
import type { KvRecord, QueryResult } from "../records.ts";

/**
 * Limits the total number of records that cached lists may refer to and, separately, the total number of names. Each
 * limit amounts to 16 MB of references.
 */
const cachedRecordsMax = 2_000_000;
/** Number of records that are read in one step, which takes about a millisecond. */
const recordsPerStep = 2_048;

/** The indexes that determine the index of a prefix query's result. */
export interface PrefixIndexes {
	/** Index of the newest remembered delete under the prefix (0: none). */
	readonly deleted: number;
	readonly floor: number;
	readonly table: number;
}

const nothing: readonly never[] = Object.freeze([]);

interface Cached<Value> {
	readonly prefix: string;
	readonly result: QueryResult<Value>;
}

/** A query for all keys under a prefix. */
interface Question<Item> {
	readonly name: string;
	readonly prefix: string;
	readonly cache: BoundedMap<string, Cached<readonly Item[]>>;
	readonly collect: () => Collecting<Item>;
	/**
	 * Keeps a result so that it can be patched after later changes. `position` identifies the newest change that the
	 * result contains.
	 */
	readonly keep?: (result: QueryResult<readonly Item[]>, position: number) => void;
}

interface Collecting<Item> {
	readonly found: Item[];
	newest: number;
	readonly visit: (record: KvRecord) => void;
}

interface UnderWay {
	readonly collector: Collecting<unknown>;
	readonly finish: () => Steps<QueryResult<readonly unknown[]>>;
}

/** Serves queries for whole prefixes, and caches each result until a key under its prefix changes. */
export class KvViews {
	readonly #indexes: (prefix: string) => PrefixIndexes;
	/** Maps a prefix to the names of its cached or running queries. */
	readonly #questions = new PrefixMap<Set<string>>();
	readonly #lists = new BoundedMap<string, Cached<readonly KvRecord[]>>({
		weightMax: cachedRecordsMax,
		onRemoved: (question, { prefix }) => this.#forget(prefix, question),
	});
	readonly #keys = new BoundedMap<string, Cached<readonly string[]>>({
		weightMax: cachedRecordsMax,
		onRemoved: (question, { prefix }) => this.#forget(prefix, question),
	});
	readonly #last = new LastLists<KvRecord>(({ key }) => byteOrderKey(key));
	/** Queries that are being read in steps. They are removed if a key under their prefix changes. */
	readonly #underWay = new Map<string, UnderWay>();

	constructor(indexes: (prefix: string) => PrefixIndexes) {
		this.#indexes = indexes;
	}

	/** Returns the records under a prefix as they were at the first step. */
	*list(prefix: string, records: OrderedMap<KvRecord>): Steps<QueryResult<readonly KvRecord[]>> {
		const question = this.#listQuestion(prefix);
		return this.#fromLast(question, records) ?? (yield* this.#read(question, records));
	}

	keys(prefix: string, separator: string, records: OrderedMap<KvRecord>): Steps<QueryResult<readonly string[]>> {
		return this.#read(this.#keysQuestion(prefix, separator), records);
	}

	keyChanged(key: string): void {
		this.#last.changed(byteOrderKey(key));
		this.#questions.forEachPrefixOf(key, (questions, prefix) => {
			this.#questions.delete(prefix);
			for (const question of questions) {
				this.#lists.delete(question);
				this.#keys.delete(question);
				this.#underWay.delete(question);
			}
		});
	}

	/** Does the same as calling `keyChanged` for each key of a tree. */
	treeDeleted(tree: DeletedTree): void {
		this.#last.manyChanged();
		for (const prefix of this.#questions.prefixes()) if (tree.hasBelow(prefix)) this.keyChanged(prefix);
	}

	#listQuestion(prefix: string): Question<KvRecord> {
		const name = `list:${prefix}`;
		const keep = (result: QueryResult<readonly KvRecord[]>, position: number) =>
			this.#last.keep(name, result, position);
		return { name, prefix, cache: this.#lists, collect: collectRecords, keep };
	}

	/** Builds the result by patching the previous one with the latest changes, if possible. */
	#fromLast(question: Question<KvRecord>, records: OrderedMap<KvRecord>): QueryResult<readonly KvRecord[]> | undefined {
		const { name, prefix, cache } = question;
		if (cache.get(name) !== undefined || this.#underWay.has(name)) return undefined;

		const below = byteOrderKey(prefix);
		const now = this.#last.refresh(name, (order) => (order.startsWith(below) ? records.get(order) : undefined));
		if (now === undefined || now.list.length === 0) return undefined;

		const { list: found, indexBefore, changed } = now;
		const newest = changed.reduce((index, { modifyIndex }) => Math.max(index, modifyIndex), indexBefore);
		return this.#answer(question, { found, newest });
	}

	#keysQuestion(prefix: string, separator: string): Question<string> {
		const collect = () => collectNames(prefix, separator);
		return { name: `keys:${separator.length}:${separator}${prefix}`, prefix, cache: this.#keys, collect };
	}

	*#read<Item>(question: Question<Item>, records: OrderedMap<KvRecord>): Steps<QueryResult<readonly Item[]>> {
		const cached = question.cache.get(question.name);
		if (cached !== undefined) return cached.result;

		const underWay = this.#underWay.get(question.name);
		if (underWay !== undefined) {
			// One change can wake thousands of readers. Yield first, so that they do not all run a step in the same turn.
			yield;
			// The cast is safe: a query's name determines the type of its result.
			return (yield* underWay.finish()) as QueryResult<readonly Item[]>;
		}

		const collecting = question.collect();
		const range = { after: undefined, countMax: recordsPerStep };
		const last = records.visitSome(byteOrderKey(question.prefix), range, collecting.visit);
		if (last === undefined) return this.#answer(question, collecting);

		const finish = sharedSteps(this.#finish(question, collecting, { records: records.clone(), last }));
		this.#underWay.set(question.name, { collector: collecting, finish });
		this.#ask(question);
		return yield* finish();
	}

	*#finish<Item>(
		question: Question<Item>,
		collecting: Collecting<Item>,
		rest: { readonly records: OrderedMap<KvRecord>; readonly last: string },
	): Steps<QueryResult<readonly Item[]>> {
		const { name, prefix, cache, keep } = question;
		const indexes = this.#indexes(prefix);
		const { position } = this.#last;

		for (let after: string | undefined = rest.last; after !== undefined; ) {
			yield;
			const range = { after, countMax: recordsPerStep };
			after = rest.records.visitSome(byteOrderKey(prefix), range, collecting.visit);
		}

		const result = { index: indexOf(indexes, collecting.newest), value: Object.freeze(collecting.found) };
		keep?.(result, position);

		// If a key changed in the meantime, the result is valid for this caller but already outdated, so it is not cached.
		// The same query may have been started again since.
		if (this.#underWay.get(name)?.collector !== collecting) return result;
		this.#underWay.delete(name);
		cache.set(name, { prefix, result }, result.value.length + 1);
		return result;
	}

	/**
	 * Builds the result and caches it. An empty result is not cached, because it may have the table's index, which also
	 * advances when other prefixes change.
	 */
	#answer<Item>(
		question: Question<Item>,
		{ found, newest }: Pick<Collecting<Item>, "found" | "newest">,
	): QueryResult<readonly Item[]> {
		const { name, prefix, cache, keep } = question;
		const index = indexOf(this.#indexes(prefix), newest);
		if (found.length === 0) return { index, value: nothing };

		const result = { index, value: Object.freeze(found) };
		this.#ask(question);
		cache.set(name, { prefix, result }, found.length + 1);
		keep?.(result, this.#last.position);
		return result;
	}

	#ask({ name, prefix }: { readonly name: string; readonly prefix: string }): void {
		this.#questions.set(prefix, (this.#questions.get(prefix) ?? new Set()).add(name));
	}

	#forget(prefix: string, question: string): void {
		const questions = this.#questions.get(prefix);
		questions?.delete(question);
		if (questions?.size === 0) this.#questions.delete(prefix);
	}
}

function indexOf({ deleted, floor, table }: PrefixIndexes, newestRecord: number): number {
	const newest = Math.max(newestRecord, deleted);
	return newest === 0 ? table : Math.max(newest, floor);
}

function collectRecords(): Collecting<KvRecord> {
	const collecting: Collecting<KvRecord> = {
		found: [],
		newest: 0,
		visit(record) {
			collecting.newest = Math.max(collecting.newest, record.modifyIndex);
			collecting.found.push(record);
		},
	};
	return collecting;
}

/**
 * Collects names in byte order. Each name is truncated after the first separator that follows the prefix, and
 * duplicates are removed.
 */
function collectNames(prefix: string, separator: string): Collecting<string> {
	const collecting: Collecting<string> = {
		found: [],
		newest: 0,
		visit({ key, modifyIndex }) {
			collecting.newest = Math.max(collecting.newest, modifyIndex);
			const at = separator === "" ? -1 : key.indexOf(separator, prefix.length);
			const name = at < 0 ? key : key.slice(0, at + separator.length);
			// Duplicates are always adjacent, because all keys between them begin with the same characters.
			if (collecting.found.at(-1) !== name) collecting.found.push(name);
		},
	};
	return collecting;
}
