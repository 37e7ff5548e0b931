import { compareUtf8 } from "../../lib/json/index.ts";

/** Returns the strings in sorted order, without modifying the list. */
export function sortedStrings(texts: readonly string[] | null | undefined): readonly string[] {
	const list = texts ?? [];
	// Most lists are short and already sorted, so checking the order first is cheaper than copying and sorting them.
	for (let at = 1; at < list.length; at++) {
		if (compareUtf8(list[at - 1] as string, list[at] as string) > 0) return [...list].sort(compareUtf8);
	}
	return list;
}

/** Returns a function that compares records by the first of `keys` in which they differ. */
export function byFields<T>(...keys: readonly ((item: T) => string)[]): (a: T, b: T) => number {
	return (a, b) => {
		for (const key of keys) {
			const order = compareUtf8(key(a), key(b));
			if (order !== 0) return order;
		}
		return 0;
	};
}
