import { BoundedMap } from "../../lib/collections/bounded-map.ts";

/** Maximum number of cached selections per list. */
const selectionsMax = 256;
/** For lists up to this length, testing the elements again is cheaper than caching. */
const shortListMax = 8;

/**
 * Filters lists from the state store and caches the results, called selections, for as long as the store keeps the
 * list. Until the list changes, the same filter returns the same array, so everything derived from it (such as
 * serialized responses) can be shared too.
 */
export interface Selections {
	/**
	 * Returns the elements of `list` for which `keep` returns true, or `list` itself if that is all of them. `filterKey`
	 * is the cache key, so it must uniquely identify `keep`.
	 */
	select<Item>(list: readonly Item[], filterKey: string, keep: (item: Item) => boolean): readonly Item[];
}

export function createSelections(): Selections {
	const cache = new WeakMap<object, BoundedMap<string, readonly unknown[]>>();
	return {
		select<Item>(list: readonly Item[], filterKey: string, keep: (item: Item) => boolean): readonly Item[] {
			if (list.length <= shortListMax && list.every(keep)) return list;

			const selectionsByKey = cache.get(list) ?? new BoundedMap({ entriesMax: selectionsMax });
			cache.set(list, selectionsByKey);
			const cached = selectionsByKey.peek(filterKey);
			// The selections stored for a list were all made from that list, so they have its type.
			if (cached !== undefined) return cached as readonly Item[];

			const matching = list.filter(keep);
			const selection = matching.length === list.length ? list : Object.freeze(matching);
			selectionsByKey.set(filterKey, selection);
			return selection;
		},
	};
}
