import { type Steps, sharedSteps } from "../../../lib/async/steps.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { byteOrderKey } from "../byte-order.ts";
import type { DeletedTree } from "../deleted-tree.ts";
import { ListCache } from "../list-cache.ts";
import type { OrderedMap } from "../ordered-map.ts";
import { PrefixMap } from "../prefix-map.ts";
import type { KvRecord, QueryResult } from "../records.ts";

/**
 * Limits the total number of items in each of the two caches (lists of records, and lists of key names). That amounts
 * to 16 MB of references per cache.
 */
const cachedRecordsMax = 2_000_000;
/** Number of records that are read in one step, which takes about a millisecond. */
const recordsPerStep = 2_048;

/** The indexes that determine the index of a prefix query's result. */
export interface PrefixIndexes {
	/** Index of the newest remembered delete under the prefix (0: none). */
	readonly deleted: number;
	/** Index of the newest delete that is no longer remembered. It may have affected any prefix. */
	readonly floor: number;
	/** Index of the last change to the KV table. */
	readonly table: number;
}

const emptyList: readonly never[] = Object.freeze([]);

interface Cached<Value> {
	readonly prefix: string;
	readonly result: QueryResult<Value>;
}

/** A query for all keys under a prefix. */
interface PrefixQuery<Item> {
	/** Identifies the query in the caches, for example `list:app/`. */
	readonly name: string;
	readonly prefix: string;
	readonly cache: BoundedMap<string, Cached<readonly Item[]>>;
	/** Creates an empty collector for the query's items. */
	readonly collect: () => Collector<Item>;
	/**
	 * Saves a result so that it can be patched after later changes instead of being read again. `position` is the list
	 * cache's position at the time the result was read.
	 */
	readonly keep?: (result: QueryResult<readonly Item[]>, position: number) => void;
}

/** Accumulates a query's result while the records under its prefix are visited. */
interface Collector<Item> {
	readonly found: Item[];
	/** The highest `modifyIndex` among the visited records. */
	newest: number;
	readonly visit: (record: KvRecord) => void;
}

/** A long read that is in progress. Other readers of the same query call `finish` to share its result. */
interface InFlightRead {
	readonly collector: Collector<unknown>;
	readonly finish: () => Steps<QueryResult<readonly unknown[]>>;
}

/**
 * Serves queries for whole prefixes, and caches each result until a key under its prefix changes. A large prefix is
 * read in steps, from a copy of the table, so that the event loop is not blocked.
 */
export class KvViews {
	readonly #indexes: (prefix: string) => PrefixIndexes;
	/** Maps a prefix to the names of its cached or running queries. */
	readonly #queries = new PrefixMap<Set<string>>();
	readonly #lists = new BoundedMap<string, Cached<readonly KvRecord[]>>({
		weightMax: cachedRecordsMax,
		onRemoved: (query, { prefix }) => this.#untrack(prefix, query),
	});
	readonly #keys = new BoundedMap<string, Cached<readonly string[]>>({
		weightMax: cachedRecordsMax,
		onRemoved: (query, { prefix }) => this.#untrack(prefix, query),
	});
	/** Keeps long lists even after they become outdated, because patching them is faster than reading them again. */
	readonly #listCache = new ListCache<KvRecord>(({ key }) => byteOrderKey(key));
	/** Queries that are being read in steps. They are removed if a key under their prefix changes. */
	readonly #inFlight = new Map<string, InFlightRead>();

	constructor(indexes: (prefix: string) => PrefixIndexes) {
		this.#indexes = indexes;
	}

	/** Returns the records under a prefix as they were at the first step. */
	*list(prefix: string, records: OrderedMap<KvRecord>): Steps<QueryResult<readonly KvRecord[]>> {
		const query = this.#listQuery(prefix);
		return this.#patchPrevious(query, records) ?? (yield* this.#read(query, records));
	}

	keys(prefix: string, separator: string, records: OrderedMap<KvRecord>): Steps<QueryResult<readonly string[]>> {
		return this.#read(this.#keysQuery(prefix, separator), records);
	}

	/** Drops the cached results and in-flight reads of every prefix that includes the key. */
	keyChanged(key: string): void {
		this.#listCache.changed(byteOrderKey(key));
		this.#queries.forEachPrefixOf(key, (queries, prefix) => {
			this.#queries.delete(prefix);
			for (const query of queries) {
				this.#lists.delete(query);
				this.#keys.delete(query);
				this.#inFlight.delete(query);
			}
		});
	}

	/** Does the same as calling `keyChanged` for each key of a tree. */
	treeDeleted(tree: DeletedTree): void {
		this.#listCache.manyChanged();
		for (const prefix of this.#queries.prefixes()) if (tree.hasKeyWithPrefix(prefix)) this.keyChanged(prefix);
	}

	#listQuery(prefix: string): PrefixQuery<KvRecord> {
		const name = `list:${prefix}`;
		const keep = (result: QueryResult<readonly KvRecord[]>, position: number) =>
			this.#listCache.keep(name, result, position);
		return { name, prefix, cache: this.#lists, collect: collectRecords, keep };
	}

	/** Builds the result by patching the previous one with the latest changes, if possible. */
	#patchPrevious(
		query: PrefixQuery<KvRecord>,
		records: OrderedMap<KvRecord>,
	): QueryResult<readonly KvRecord[]> | undefined {
		const { name, prefix, cache } = query;
		if (cache.get(name) !== undefined || this.#inFlight.has(name)) return undefined;

		const prefixKey = byteOrderKey(prefix);
		const refreshed = this.#listCache.refresh(name, (sortKey) =>
			sortKey.startsWith(prefixKey) ? records.get(sortKey) : undefined,
		);
		if (refreshed === undefined || refreshed.list.length === 0) return undefined;

		const { list: found, indexBefore, changed } = refreshed;
		const newest = changed.reduce((index, { modifyIndex }) => Math.max(index, modifyIndex), indexBefore);
		return this.#buildResult(query, { found, newest });
	}

	#keysQuery(prefix: string, separator: string): PrefixQuery<string> {
		const collect = () => collectNames(prefix, separator);
		// The separator's length is part of the name, so that different separators and prefixes cannot produce the same
		// name.
		return { name: `keys:${separator.length}:${separator}${prefix}`, prefix, cache: this.#keys, collect };
	}

	*#read<Item>(query: PrefixQuery<Item>, records: OrderedMap<KvRecord>): Steps<QueryResult<readonly Item[]>> {
		const cached = query.cache.get(query.name);
		if (cached !== undefined) return cached.result;

		const inFlight = this.#inFlight.get(query.name);
		if (inFlight !== undefined) {
			// One change can wake thousands of readers. Yield first, so that they do not all run a step in the same iteration
			// of the event loop.
			yield;
			// The cast is safe: a query's name determines the type of its result.
			return (yield* inFlight.finish()) as QueryResult<readonly Item[]>;
		}

		const collector = query.collect();
		const range = { after: undefined, countMax: recordsPerStep };
		const last = records.visitSome(byteOrderKey(query.prefix), range, collector.visit);
		if (last === undefined) return this.#buildResult(query, collector);

		const finish = sharedSteps(this.#readRest(query, collector, { records: records.clone(), last }));
		this.#inFlight.set(query.name, { collector, finish });
		this.#track(query);
		return yield* finish();
	}

	*#readRest<Item>(
		query: PrefixQuery<Item>,
		collector: Collector<Item>,
		rest: { readonly records: OrderedMap<KvRecord>; readonly last: string },
	): Steps<QueryResult<readonly Item[]>> {
		const { name, prefix, cache, keep } = query;
		const indexes = this.#indexes(prefix);
		const { position } = this.#listCache;

		for (let after: string | undefined = rest.last; after !== undefined; ) {
			yield;
			const range = { after, countMax: recordsPerStep };
			after = rest.records.visitSome(byteOrderKey(prefix), range, collector.visit);
		}

		const result = { index: computeResultIndex(indexes, collector.newest), value: Object.freeze(collector.found) };
		keep?.(result, position);

		// If a key changed during the read, the in-flight entry was removed, or replaced by a newer run of the same query.
		// The result is then still valid for this caller, but too outdated to cache.
		if (this.#inFlight.get(name)?.collector !== collector) return result;
		this.#inFlight.delete(name);
		cache.set(name, { prefix, result }, result.value.length + 1);
		return result;
	}

	/**
	 * Builds the result and caches it. An empty result is not cached, because it may have the table's index, which also
	 * advances when other prefixes change.
	 */
	#buildResult<Item>(
		query: PrefixQuery<Item>,
		{ found, newest }: Pick<Collector<Item>, "found" | "newest">,
	): QueryResult<readonly Item[]> {
		const { name, prefix, cache, keep } = query;
		const index = computeResultIndex(this.#indexes(prefix), newest);
		if (found.length === 0) return { index, value: emptyList };

		const result = { index, value: Object.freeze(found) };
		this.#track(query);
		cache.set(name, { prefix, result }, found.length + 1);
		keep?.(result, this.#listCache.position);
		return result;
	}

	/** Registers a query under its prefix, so that `keyChanged` can invalidate it. */
	#track({ name, prefix }: { readonly name: string; readonly prefix: string }): void {
		this.#queries.set(prefix, (this.#queries.get(prefix) ?? new Set()).add(name));
	}

	#untrack(prefix: string, query: string): void {
		const queries = this.#queries.get(prefix);
		queries?.delete(query);
		if (queries?.size === 0) this.#queries.delete(prefix);
	}
}

/**
 * Returns the index of a prefix: that of its newest record or delete, but at least the floor. A prefix with neither
 * records nor remembered deletes has the table's index.
 */
function computeResultIndex({ deleted, floor, table }: PrefixIndexes, newestRecord: number): number {
	const newest = Math.max(newestRecord, deleted);
	return newest === 0 ? table : Math.max(newest, floor);
}

function collectRecords(): Collector<KvRecord> {
	const collector: Collector<KvRecord> = {
		found: [],
		newest: 0,
		visit(record) {
			collector.newest = Math.max(collector.newest, record.modifyIndex);
			collector.found.push(record);
		},
	};
	return collector;
}

/**
 * Collects names in byte order. Each name is truncated after the first separator that follows the prefix, and
 * duplicates are removed.
 */
function collectNames(prefix: string, separator: string): Collector<string> {
	const collector: Collector<string> = {
		found: [],
		newest: 0,
		visit({ key, modifyIndex }) {
			collector.newest = Math.max(collector.newest, modifyIndex);
			const at = separator === "" ? -1 : key.indexOf(separator, prefix.length);
			const name = at < 0 ? key : key.slice(0, at + separator.length);
			// Duplicates are always adjacent, because all keys between them begin with the same characters.
			if (collector.found.at(-1) !== name) collector.found.push(name);
		},
	};
	return collector;
}
