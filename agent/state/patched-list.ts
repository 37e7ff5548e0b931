/**
 * Returns a copy of a sorted list with `changes` applied, which is much faster than reading all items again. `changes`
 * maps an item's sort key to the new item, or to undefined if the item was removed.
 */
export function patchedList<Item>(
	list: readonly Item[],
	changes: ReadonlyMap<string, Item | undefined>,
	getSortKey: (item: Item) => string,
): Item[] {
	const copy = [...list];

	// Positions are looked up in the original list. Apply the changes from last to first, so that an insertion or removal
	// does not shift the positions that are still needed.
	for (const sortKey of [...changes.keys()].sort().reverse()) {
		const at = lowerBound(list, sortKey, getSortKey);
		const existing = list[at];
		const exists = existing !== undefined && getSortKey(existing) === sortKey;

		const item = changes.get(sortKey);
		if (item === undefined) copy.splice(at, exists ? 1 : 0);
		else if (exists) copy[at] = item;
		else copy.splice(at, 0, item);
	}

	return copy;
}

/** Returns the position of the first item that does not sort before `sortKey`. */
function lowerBound<Item>(list: readonly Item[], sortKey: string, getSortKey: (item: Item) => string): number {
	let from = 0;
	let to = list.length;
	while (from < to) {
		const middle = (from + to) >>> 1;
		if (getSortKey(list[middle] as Item) < sortKey) from = middle + 1;
		else to = middle;
	}
	return from;
}
