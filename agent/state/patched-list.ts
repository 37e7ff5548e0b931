/**
 * Returns a copy of a sorted list with `changes` applied, which is much faster than reading all items again. `changes`
 * maps an item's sort key to the new item, or to undefined if the item was removed.
 */
export function patchedList<Item>(
	list: readonly Item[],
	changes: ReadonlyMap<string, Item | undefined>,
	orderOf: (item: Item) => string,
): Item[] {
	const copy = [...list];

	// Work backward, so that the earlier positions stay valid.
	for (const order of [...changes.keys()].sort().reverse()) {
		const at = positionOf(list, order, orderOf);
		const known = list[at];
		const isKnown = known !== undefined && orderOf(known) === order;

		const item = changes.get(order);
		if (item === undefined) copy.splice(at, isKnown ? 1 : 0);
		else if (isKnown) copy[at] = item;
		else copy.splice(at, 0, item);
	}

	return copy;
}

/** Returns the position of the first item that does not sort before `sortKey`. */
function positionOf<Item>(list: readonly Item[], order: string, orderOf: (item: Item) => string): number {
	let from = 0;
	let to = list.length;
	while (from < to) {
		const middle = (from + to) >>> 1;
		if (orderOf(list[middle] as Item) < order) from = middle + 1;
		else to = middle;
	}
	return from;
}
