import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { patchedList } from "./patched-list.ts";
import { RecentChanges } from "./recent-changes.ts";
import type { QueryResult } from "./records.ts";

/**
 * Minimum length of a cached list. Shorter lists are read again after each change, which takes less than a millisecond.
 */
const lengthMin = 2_048;
/** Limits the number of items in all lists together. */
const itemsMax = 1_000_000;
/** If more items than this have changed, patching a cached list is no faster than reading all items again. */
const changesMax = 512;

interface CachedList<Item> {
	readonly result: QueryResult<readonly Item[]>;
	/** The cache's `position` when the list was read. Changes after that position still have to be applied. */
	readonly position: number;
}

/**
 * Caches long lists, so that the next result of the same query can be built by patching a copy with the items that have
 * changed. `getSortKey` returns the key by which the items are sorted.
 */
export class ListCache<Item> {
	readonly #getSortKey: (item: Item) => string;
	readonly #changes = new RecentChanges();
	readonly #lists = new BoundedMap<string, CachedList<Item>>({ weightMax: itemsMax });

	constructor(getSortKey: (item: Item) => string) {
		this.#getSortKey = getSortKey;
	}

	/** The current position in the sequence of changes. A list that is read now includes all changes before it. */
	get position(): number {
		return this.#changes.end;
	}

	/** Call this for each item that is added, changed or removed. */
	changed(sortKey: string): void {
		// Once old changes have been dropped, cached lists may be too old to patch, so free their memory.
		const hasDroppedChanges = this.#changes.add(sortKey);
		if (hasDroppedChanges) this.#lists.clear();
	}

	/** Caches a result that was read at the given position, unless the list is too short to benefit. */
	keep(query: string, result: QueryResult<readonly Item[]>, position = this.position): void {
		const { length } = result.value;
		if (length >= lengthMin) this.#lists.set(query, { result, position }, length + 1);
	}

	/**
	 * Returns the up-to-date list for a query, the index of the cached list that it is based on, and the changed items.
	 * Returns undefined if all items must be read again. `itemAt` returns the item with a given sort key, if it belongs
	 * in the list.
	 */
	refresh(
		query: string,
		itemAt: (sortKey: string) => Item | undefined,
	): { readonly list: Item[]; readonly indexBefore: number; readonly changed: readonly Item[] } | undefined {
		const cached = this.#lists.get(query);
		const sortKeys = cached === undefined ? undefined : this.#changes.since(cached.position);
		if (cached === undefined || sortKeys === undefined || sortKeys.size > changesMax) return undefined;

		const changes = new Map([...sortKeys].map((sortKey) => [sortKey, itemAt(sortKey)]));
		const changed = [...changes.values()].filter((item) => item !== undefined);
		const { value, index } = cached.result;
		return { list: patchedList(value, changes, this.#getSortKey), indexBefore: index, changed };
	}

	/** Drops all cached lists. Call this instead of `changed` when too many items have changed to report each one. */
	manyChanged(): void {
		this.#changes.forget();
		this.#lists.clear();
	}
}
