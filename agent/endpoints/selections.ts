/** Limits the selections that are remembered for one list; further ones are computed for each request. */
const selectionsMax = 256;

/**
 * Selects elements of lists from the state store. A selection is remembered as long as the store keeps the list: while nothing
 * changes, the same question returns the same array, and everything made from it (serialized answers) is shared, too.
 */
export interface Selections {
	/** Returns the elements of `list` for which `keep` holds, or `list` itself if that is all of them. `question` identifies `keep`. */
	select<Item>(list: readonly Item[], question: string, keep: (item: Item) => boolean): readonly Item[];
}

export function createSelections(): Selections {
	const remembered = new WeakMap<object, Map<string, readonly unknown[]>>();
	return {
		select<Item>(list: readonly Item[], question: string, keep: (item: Item) => boolean): readonly Item[] {
			const byQuestion = remembered.get(list) ?? new Map<string, readonly unknown[]>();
			remembered.set(list, byQuestion);
			const known = byQuestion.get(question);
			// The selections stored for a list were all made from that list, so they have its type.
			if (known !== undefined) return known as readonly Item[];
			const kept = list.filter(keep);
			const selection = kept.length === list.length ? list : Object.freeze(kept);
			if (byQuestion.size < selectionsMax) byQuestion.set(question, selection);
			return selection;
		},
	};
}
