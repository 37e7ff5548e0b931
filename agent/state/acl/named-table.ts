import { DiscoError } from "../../../lib/errors.ts";
import { compositeKey, foldCase } from "../byte-order.ts";
import type { Journal } from "../journal.ts";
import { ListedTable } from "../listed-table.ts";
import { OrderedMap } from "../ordered-map.ts";
import type { Indexed, QueryResult } from "../records.ts";
import type { WatchSet } from "../watch-set.ts";
import type { Watches } from "../watches.ts";

interface Named extends Indexed {
	readonly id: string;
	readonly name: string;
}

/**
 * Stores policies or roles: records with an ID and a unique name, which may change. Both the ID and the name are
 * case-insensitive.
 */
export class AclNamedTable<Value extends Named> {
	readonly #kind: "policy" | "role";
	/** Records, keyed by name. */
	readonly #table: ListedTable<Value>;
	/** Maps an ID to the record's key in the table. */
	readonly #keysById: OrderedMap<string>;

	constructor(kind: "policy" | "role", watches: Watches, journal: Journal) {
		this.#kind = kind;
		this.#table = new ListedTable(kind === "policy" ? "aclPolicies" : "aclRoles", watches, journal);
		this.#keysById = new OrderedMap(journal);
	}

	get sizeBytes(): number {
		return this.#table.sizeBytes;
	}

	/** Log index of the last change; 0 before the first. */
	get index(): number {
		return this.#table.index;
	}

	get(id: string, watchSet?: WatchSet): QueryResult<Value | undefined> {
		return this.#table.toResult(this.#findById(id), watchSet);
	}

	named(name: string, watchSet?: WatchSet): QueryResult<Value | undefined> {
		return this.#table.toResult(this.#table.get(nameKey(name)), watchSet);
	}

	/** Returns the records, ordered by name. */
	list(watchSet?: WatchSet): QueryResult<readonly Value[]> {
		return this.#table.list(watchSet);
	}

	/** Creates or replaces a record. Fails with `ACL_NAME_TAKEN` if another one has the name. */
	set(index: number, content: Omit<Value, keyof Indexed>): void {
		const { id, name } = content as unknown as Named;
		const holder = this.#table.get(nameKey(name));
		if (holder !== undefined && foldCase(holder.id) !== foldCase(id)) {
			const message = `A ${this.#kind} with name "${name}" already exists`;
			throw new DiscoError("ACL_NAME_TAKEN", message);
		}

		const previous = this.#findById(id);
		if (previous !== undefined) this.#table.delete(nameKey(previous.name));
		this.load({ ...content, createIndex: previous?.createIndex ?? index, modifyIndex: index } as Value);
		this.#table.changed(index);
	}

	/** Does nothing if no record has this ID. */
	delete(index: number, id: string): void {
		const record = this.#findById(id);
		if (record === undefined) return;
		this.#table.delete(nameKey(record.name));
		this.#keysById.delete(idKey(id));
		this.#table.changed(index);
	}

	snapshot(): { readonly index: number; readonly records: IterableIterator<Value> } {
		return this.#table.snapshot();
	}

	/** Loads a snapshot record into a new table. */
	load(record: Value): void {
		this.#table.put(nameKey(record.name), record);
		this.#keysById.set(idKey(record.id), nameKey(record.name));
	}

	/** Sets the table's index at the end of a restore. */
	loadIndex(index: number): void {
		this.#table.loadIndex(index);
	}

	#findById(id: string): Value | undefined {
		const key = this.#keysById.get(idKey(id));
		return key === undefined ? undefined : this.#table.get(key);
	}
}

function idKey(id: string): string {
	return compositeKey(foldCase(id));
}

function nameKey(name: string): string {
	return compositeKey(foldCase(name));
}
