import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { patchedList } from "./patched-list.ts";
import { RecentChanges } from "./recent-changes.ts";
import type { QueryResult } from "./records.ts";

/** Shorter lists are read again after each change, which takes less than a millisecond. */
const lengthMin = 2_048;
/** Limits the number of items in all lists together. */
const itemsMax = 1_000_000;
/** With more changes than this, reading all items again is as fast. */
const changesMax = 512;

interface Listed<Item> {
	readonly result: QueryResult<readonly Item[]>;
	/** The position of the newest change that the list contains. */
	readonly position: number;
}

/**
 * Caches long lists after some of their items have changed, because the next answer to the same question is then a copy with these changes.
 * `orderOf` returns the key by which the items are sorted.
 */
export class LastLists<Item> {
	readonly #orderOf: (item: Item) => string;
	readonly #changes = new RecentChanges();
	readonly #lists = new BoundedMap<string, Listed<Item>>({ weightMax: itemsMax });

	constructor(orderOf: (item: Item) => string) {
		this.#orderOf = orderOf;
	}

	/** The position behind the last change. Lists that are read later contain all changes before it. */
	get position(): number {
		return this.#changes.end;
	}

	/** Call this for each item that is added, changed or removed. */
	changed(order: string): void {
		if (this.#changes.add(order)) this.#lists.clear();
	}

	/** Caches an answer that was read at this position. */
	keep(question: string, result: QueryResult<readonly Item[]>, position = this.position): void {
		const { length } = result.value;
		if (length >= lengthMin) this.#lists.set(question, { result, position }, length + 1);
	}

	/**
	 * Returns the present list for a question, the index of the earlier one, and the items that are new; or undefined if all items must be read.
	 * `itemAt` returns the item with this order if it belongs to the list.
	 */
	now(
		question: string,
		itemAt: (order: string) => Item | undefined,
	): { readonly list: Item[]; readonly indexBefore: number; readonly changed: readonly Item[] } | undefined {
		const last = this.#lists.get(question);
		const orders = last === undefined ? undefined : this.#changes.since(last.position);
		if (last === undefined || orders === undefined || orders.size > changesMax) return undefined;
		const changes = new Map([...orders].map((order) => [order, itemAt(order)]));
		const changed = [...changes.values()].filter((item) => item !== undefined);
		const { value, index } = last.result;
		return { list: patchedList(value, changes, this.#orderOf), indexBefore: index, changed };
	}

	/** Call this instead of `changed` after very many changes. */
	manyChanged(): void {
		this.#changes.forget();
		this.#lists.clear();
	}
}
