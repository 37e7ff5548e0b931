import { randomUUID } from "node:crypto";
import { BoundedMap } from "../../../../lib/collections/bounded-map.ts";

/** Number of lists that a server can compare with. Callers that know an older one get the whole list. */
const versionsMax = 64;

/** What has changed between two versions of a list that is ordered by key. */
export interface ListDelta<Item> {
	/** Names the new version. */
	readonly version: string;
	/** The version that the caller knows; empty if `items` is the whole list. */
	readonly base: string;
	readonly items: readonly Item[];
	/** Keys of removed elements. */
	readonly removed: readonly string[];
}

type Changes<Item> = Pick<ListDelta<Item>, "items" | "removed">;

/**
 * Returns a function that compares a list with the version that a caller knows. It remembers the lists that it has returned, whose
 * unchanged elements must be the same objects in the next list.
 */
export function createListVersions<Item extends object>(keyOf: (item: Item) => string) {
	const lists = new BoundedMap<string, readonly Item[]>({ entriesMax: versionsMax });
	const versions = new WeakMap<readonly Item[], string>();
	/** The last changes that led to a list. Callers usually know the same version. */
	const lastChanges = new WeakMap<readonly Item[], { readonly base: string; readonly changes: Changes<Item> }>();

	function versionOf(list: readonly Item[]): string {
		// Random names also keep callers from comparing with the list of another token, which may have names that theirs must not see.
		const version = versions.get(list) ?? randomUUID();
		versions.set(list, version);
		lists.set(version, list);
		return version;
	}

	return (list: readonly Item[], base: string): ListDelta<Item> => {
		const known = lists.peek(base);
		const version = versionOf(list);
		if (known === undefined) return { version, base: "", items: list, removed: [] };
		const last = lastChanges.get(list);
		const changes = last?.base === base ? last.changes : changesOf(known, list, keyOf);
		lastChanges.set(list, { base, changes });
		return { version, base, ...changes };
	};
}

function changesOf<Item>(
	before: readonly Item[],
	after: readonly Item[],
	keyOf: (item: Item) => string,
): Changes<Item> {
	const changed = after.filter((item, at) => item !== before[at]);
	const isInPlace =
		before.length === after.length &&
		after.every((item, at) => item === before[at] || keyOf(item) === keyOf(before[at] as Item));
	if (isInPlace) return { items: changed, removed: [] };
	const old = new Set(before);
	const keys = new Set(after.map(keyOf));
	return {
		items: changed.filter((item) => !old.has(item)),
		removed: before.map(keyOf).filter((key) => !keys.has(key)),
	};
}

/** Returns the new version of a list, in which unchanged elements are the same objects. */
export function withChanges<Item>(
	known: readonly Item[],
	{ items, removed }: Changes<Item>,
	{ keyOf, compare }: { readonly keyOf: (item: Item) => string; readonly compare: (a: string, b: string) => number },
): readonly Item[] {
	if (items.length === 0 && removed.length === 0) return known;
	const changed = new Map(items.map((item) => [keyOf(item), item]));
	const gone = new Set(removed);
	const list: Item[] = [];
	for (const item of known) {
		const key = keyOf(item);
		if (gone.has(key)) continue;
		list.push(changed.get(key) ?? item);
		changed.delete(key);
	}
	if (changed.size > 0) {
		list.push(...changed.values());
		list.sort((a, b) => compare(keyOf(a), keyOf(b)));
	}
	return Object.freeze(list);
}
