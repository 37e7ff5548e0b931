import { compositeKey, foldCase } from "./byte-order.ts";
import { sameContent } from "./freeze.ts";
import type { Journal } from "./journal.ts";
import { ListedTable } from "./listed-table.ts";
import type { CoordinateRecord, QueryResult } from "./records.ts";
import type { WatchSet } from "./watch-set.ts";
import type { Watches } from "./watches.ts";

/** Stores the network coordinates of nodes, one per segment. They are deleted together with their node. */
export class CoordinateTable {
	/** Keyed by node name and then by segment. */
	readonly #table: ListedTable<CoordinateRecord>;

	constructor(watches: Watches, journal: Journal) {
		this.#table = new ListedTable("coordinates", watches, journal);
	}

	/** Returns all coordinates, ordered by node, then segment. */
	list(watchSet: WatchSet | undefined): QueryResult<readonly CoordinateRecord[]> {
		return this.#table.list(watchSet);
	}

	/** Returns the coordinates of a node, ordered by segment. */
	node(name: string, watchSet: WatchSet | undefined): QueryResult<readonly CoordinateRecord[]> {
		return this.#table.toResult(Object.freeze(this.#recordsForNode(name)), watchSet);
	}

	/**
	 * Writes a node's coordinate. The caller has checked that the node exists. Does nothing if the same coordinate is
	 * already stored.
	 */
	set(index: number, record: CoordinateRecord): void {
		const key = compositeKey(foldCase(record.node), record.segment);
		if (sameContent(this.#table.get(key), record)) return;
		this.#table.put(key, record);
		this.#table.changed(index);
	}

	/** Deletes the coordinates of a node that was removed or renamed. */
	nodeRemoved(index: number, node: string): void {
		const records = this.#recordsForNode(node);
		for (const record of records) this.#table.delete(compositeKey(foldCase(record.node), record.segment));
		if (records.length > 0) this.#table.changed(index);
	}

	snapshot(): { readonly index: number; readonly records: IterableIterator<CoordinateRecord> } {
		return this.#table.snapshot();
	}

	/** Loads a snapshot record into a new table. */
	load(record: CoordinateRecord): void {
		this.#table.put(compositeKey(foldCase(record.node), record.segment), record);
	}

	/** Sets the table's index at the end of a restore. */
	loadIndex(index: number): void {
		this.#table.loadIndex(index);
	}

	#recordsForNode(node: string): CoordinateRecord[] {
		return this.#table.listByPrefix(compositeKey(foldCase(node)));
	}
}
