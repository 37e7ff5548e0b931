import { randomUUID } from "node:crypto";
import { BoundedMap } from "../../../../lib/collections/bounded-map.ts";

/** The number of list versions that a server remembers. A caller with an older version receives the whole list. */
const versionsMax = 64;

/** The difference between two versions of a list that is ordered by key. */
export interface ListDelta<Item> {
	/** Identifies the new version. */
	readonly version: string;
	/** The version that the caller already has; empty if `items` is the whole list. */
	readonly base: string;
	readonly items: readonly Item[];
	/** Keys of removed elements. */
	readonly removed: readonly string[];
}

type Changes<Item> = Pick<ListDelta<Item>, "items" | "removed">;

/**
 * Returns a function that computes the difference between a list and the version that a caller already has. It gives
 * each list a version ID and remembers the most recent lists. Elements are compared by identity, so an unchanged
 * element must be the same object in the next list.
 */
export function createListVersions<Item extends object>(getKey: (item: Item) => string) {
	const lists = new BoundedMap<string, readonly Item[]>({ entriesMax: versionsMax });
	const versions = new WeakMap<readonly Item[], string>();
	/** Caches the most recently computed changes for each list, because callers usually have the same base version. */
	const lastChanges = new WeakMap<readonly Item[], { readonly base: string; readonly changes: Changes<Item> }>();

	function rememberVersion(list: readonly Item[]): string {
		// The ID is random so that a caller cannot guess the version of another token's list. A difference from that list
		// would reveal names that the caller's own token must not see.
		const version = versions.get(list) ?? randomUUID();
		versions.set(list, version);
		lists.set(version, list);
		return version;
	}

	return (list: readonly Item[], base: string): ListDelta<Item> => {
		const baseList = lists.peek(base);
		const version = rememberVersion(list);
		if (baseList === undefined) return { version, base: "", items: list, removed: [] };

		const last = lastChanges.get(list);
		const changes = last?.base === base ? last.changes : diffLists(baseList, list, getKey);
		lastChanges.set(list, { base, changes });
		return { version, base, ...changes };
	};
}

function diffLists<Item>(
	before: readonly Item[],
	after: readonly Item[],
	getKey: (item: Item) => string,
): Changes<Item> {
	const changed = after.filter((item, index) => item !== before[index]);
	// Fast path: if every position still has the same key, nothing was added, removed or moved.
	const hasSameKeys =
		before.length === after.length &&
		after.every((item, index) => item === before[index] || getKey(item) === getKey(before[index] as Item));
	if (hasSameKeys) return { items: changed, removed: [] };

	// Elements may have shifted, so exclude those that only changed their position.
	const previousItems = new Set(before);
	const keys = new Set(after.map(getKey));
	return {
		items: changed.filter((item) => !previousItems.has(item)),
		removed: before.map(getKey).filter((key) => !keys.has(key)),
	};
}

/** Applies changes to a list and returns the new version. Unchanged elements remain the same objects. */
export function applyListChanges<Item>(
	baseList: readonly Item[],
	{ items, removed }: Changes<Item>,
	{ getKey, compare }: { readonly getKey: (item: Item) => string; readonly compare: (a: string, b: string) => number },
): readonly Item[] {
	if (items.length === 0 && removed.length === 0) return baseList;

	const changed = new Map(items.map((item) => [getKey(item), item]));
	const removedKeys = new Set(removed);
	const list: Item[] = [];
	for (const item of baseList) {
		const key = getKey(item);
		if (removedKeys.has(key)) continue;
		list.push(changed.get(key) ?? item);
		changed.delete(key);
	}

	// The remaining items had no counterpart in the base list, so they are new.
	if (changed.size > 0) {
		list.push(...changed.values());
		list.sort((a, b) => compare(getKey(a), getKey(b)));
	}

	return Object.freeze(list);
}
