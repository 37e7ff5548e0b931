import { assert } from "../../lib/errors.ts";
import { deepFreeze } from "./freeze.ts";
import type { Journal } from "./journal.ts";
import { OrderedMap } from "./ordered-map.ts";
import type { QueryResult } from "./records.ts";
import { recordBytes } from "./sizes.ts";
import type { WatchSet } from "./watch-set.ts";
import type { TableName, Watches } from "./watches.ts";

/**
 * Stores records in key order, with a single modification index for the whole table. Every change advances that index
 * and wakes every blocking query that read from the table. `list` returns the same object until something changes.
 */
export class ListedTable<Value> {
	readonly #name: TableName;
	readonly #watches: Watches;
	readonly #journal: Journal;
	readonly #records: OrderedMap<Value>;
	#index = 0;
	/** The last result of `list`, cached until a record changes. */
	#cachedList: readonly Value[] | undefined;

	constructor(name: TableName, watches: Watches, journal: Journal) {
		this.#name = name;
		this.#watches = watches;
		this.#journal = journal;
		this.#records = new OrderedMap<Value>(journal, recordBytes);
	}

	/** Log index of the last change; 0 before the first. */
	get index(): number {
		return this.#index;
	}

	get sizeBytes(): number {
		return this.#records.sizeBytes;
	}

	get(key: string): Value | undefined {
		return this.#records.get(key);
	}

	/** Returns the records whose key begins with `keyPrefix`, in key order. */
	listByPrefix(keyPrefix: string): Value[] {
		return this.#records.listByPrefix(keyPrefix);
	}

	list(watchSet: WatchSet | undefined): QueryResult<readonly Value[]> {
		this.#cachedList ??= Object.freeze([...this.#records.values()]);
		return this.toResult(this.#cachedList, watchSet);
	}

	/** Wraps a value that was found in this table in a query result. The result depends on the whole table. */
	toResult<Found>(value: Found, watchSet: WatchSet | undefined): QueryResult<Found> {
		watchSet?.addTable(this.#watches, this.#name);
		return { index: Math.max(this.#index, 1), value };
	}

	/** Freezes and stores a record. The caller must call `changed` once, after the last change of the write. */
	put(key: string, record: Value): void {
		this.#records.set(key, deepFreeze(record));
	}

	/** Deletes a record. The caller must call `changed` once, after the last change of the write. */
	delete(key: string): void {
		this.#records.delete(key);
	}

	/** Completes a write: advances the table's index, drops the cached list and wakes the blocking queries. */
	changed(index: number): void {
		assert(
			index >= this.#index,
			() => `log index ${index} must not be lower than the index of table ${this.#name} (${this.#index})`,
		);

		const before = this.#index;
		this.#journal.onRollback(() => {
			this.#index = before;
		});
		this.#index = index;

		this.#watches.afterCommit(() => {
			this.#cachedList = undefined;
		});
		this.#watches.changed("table", this.#name);
	}

	snapshot(): { readonly index: number; readonly records: IterableIterator<Value> } {
		return { index: this.#index, records: this.#records.clone().values() };
	}

	/** Sets the table's index at the end of a restore. */
	loadIndex(index: number): void {
		this.#index = index;
	}
}
