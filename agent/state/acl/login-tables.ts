import { compositeKey, foldCase } from "../byte-order.ts";
import type { Journal } from "../journal.ts";
import { ListedTable } from "../listed-table.ts";
import type { Indexed, QueryResult } from "../records.ts";
import type { WatchSet } from "../watch-set.ts";
import type { TableName, Watches } from "../watches.ts";
import type {
	AclAuthMethodContent,
	AclAuthMethodRecord,
	AclBindingRuleContent,
	AclBindingRuleRecord,
} from "./records.ts";

/** Stores each record under one case-insensitive key, such as its name or ID, which never changes. */
class KeyedTable<Content, Value extends Content & Indexed> {
	protected readonly table: ListedTable<Value>;
	readonly #getKey: (content: Content) => string;

	constructor(name: TableName, getKey: (content: Content) => string, watches: Watches, journal: Journal) {
		this.table = new ListedTable(name, watches, journal);
		this.#getKey = getKey;
	}

	get sizeBytes(): number {
		return this.table.sizeBytes;
	}

	get(key: string, watchSet?: WatchSet): QueryResult<Value | undefined> {
		return this.table.toResult(this.table.get(tableKey(key)), watchSet);
	}

	/** Returns the records in key order. */
	list(watchSet?: WatchSet): QueryResult<readonly Value[]> {
		return this.table.list(watchSet);
	}

	/** Creates or replaces a record. */
	set(index: number, content: Content): void {
		const previous = this.table.get(tableKey(this.#getKey(content)));
		this.load({ ...content, createIndex: previous?.createIndex ?? index, modifyIndex: index } as Value);
		this.table.changed(index);
	}

	/** Does nothing if the record does not exist. */
	delete(index: number, key: string): void {
		if (this.table.get(tableKey(key)) === undefined) return;
		this.table.delete(tableKey(key));
		this.table.changed(index);
	}

	snapshot(): { readonly index: number; readonly records: IterableIterator<Value> } {
		return this.table.snapshot();
	}

	/** Loads a snapshot record into a new table. */
	load(record: Value): void {
		this.table.put(tableKey(this.#getKey(record)), record);
	}

	/** Sets the table's index at the end of a restore. */
	loadIndex(index: number): void {
		this.table.loadIndex(index);
	}
}

/** Stores auth methods by name. */
export class AclAuthMethodTable extends KeyedTable<AclAuthMethodContent, AclAuthMethodRecord> {
	constructor(watches: Watches, journal: Journal) {
		super("aclAuthMethods", ({ name }) => name, watches, journal);
	}
}

/** Stores binding rules by ID. */
export class AclBindingRuleTable extends KeyedTable<AclBindingRuleContent, AclBindingRuleRecord> {
	constructor(watches: Watches, journal: Journal) {
		super("aclBindingRules", ({ id }) => id, watches, journal);
	}

	/** Returns the rules of an auth method, ordered by ID. */
	forAuthMethod(authMethod: string, watchSet?: WatchSet): QueryResult<readonly AclBindingRuleRecord[]> {
		const { index, value } = this.list(watchSet);
		const name = foldCase(authMethod);
		return { index, value: value.filter((rule) => foldCase(rule.authMethod) === name) };
	}
}

function tableKey(key: string): string {
	return compositeKey(foldCase(key));
}
