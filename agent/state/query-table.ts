import { DiscoError } from "../../lib/errors.ts";
import { compositeKey, foldCase } from "./byte-order.ts";
import type { Journal } from "./journal.ts";
import { ListedTable } from "./listed-table.ts";
import { OrderedMap } from "./ordered-map.ts";
import type { PreparedQueryContent, PreparedQueryRecord, QueryResult } from "./records.ts";
import type { WatchSet } from "./watch-set.ts";
import type { Watches } from "./watches.ts";

/**
 * Stores prepared queries and templates. Names are unique and case-insensitive. Queries that belong to a session are
 * deleted when it ends.
 */
export class QueryTable {
	readonly #table: ListedTable<PreparedQueryRecord>;

	// Secondary indexes, derived from the records.
	/** Maps a lowercase name to the ID of the query or template. Only a template can have an empty name. */
	readonly #idsByName: OrderedMap<string>;
	/** Query IDs, keyed by session ID and then by query ID. */
	readonly #idsBySession: OrderedMap<string>;

	constructor(watches: Watches, journal: Journal) {
		this.#table = new ListedTable("queries", watches, journal);
		this.#idsByName = new OrderedMap(journal);
		this.#idsBySession = new OrderedMap(journal);
	}

	get sizeBytes(): number {
		return this.#table.sizeBytes;
	}

	get(id: string, watchSet: WatchSet | undefined): QueryResult<PreparedQueryRecord | undefined> {
		return this.#table.toResult(this.#findById(id), watchSet);
	}

	/** Returns all queries, ordered by ID. */
	list(watchSet: WatchSet | undefined): QueryResult<readonly PreparedQueryRecord[]> {
		return this.#table.list(watchSet);
	}

	/**
	 * Finds a query by ID, then by name. Falls back to the template whose name is the longest prefix of the given name.
	 */
	resolve(idOrName: string): PreparedQueryRecord | undefined {
		const byId = this.#findById(idOrName);
		if (byId !== undefined) return byId;

		const name = foldCase(idOrName);
		const byName = name === "" ? undefined : this.#findByName(name);
		if (byName !== undefined) return byName;

		for (let length = name.length; length >= 0; length--) {
			const found = this.#findByName(name.slice(0, length));
			if (found !== undefined && isTemplate(found)) return found;
		}
		return undefined;
	}

	/**
	 * Creates or replaces a query. The caller has checked its session. Fails with `QUERY_INVALID` if another query has
	 * the name.
	 */
	set(index: number, content: PreparedQueryContent): void {
		const previous = this.#findById(content.id);
		this.#assertNameFree(content);
		if (previous !== undefined) this.#unindex(previous);
		this.#add({ ...content, createIndex: previous?.createIndex ?? index, modifyIndex: index });
		this.#table.changed(index);
	}

	/** Does nothing if no query has this ID. */
	delete(index: number, id: string): void {
		const record = this.#findById(id);
		if (record === undefined) return;
		this.#unindex(record);
		this.#table.delete(compositeKey(foldCase(id)));
		this.#table.changed(index);
	}

	/** Deletes the queries that belong to a session that has ended. */
	sessionEnded(index: number, session: string): void {
		for (const id of this.#idsBySession.listByPrefix(compositeKey(session))) this.delete(index, id);
	}

	snapshot(): { readonly index: number; readonly records: IterableIterator<PreparedQueryRecord> } {
		return this.#table.snapshot();
	}

	/** Loads a snapshot record into a new table. */
	load(record: PreparedQueryRecord): void {
		this.#add(record);
	}

	/** Sets the table's index at the end of a restore. */
	loadIndex(index: number): void {
		this.#table.loadIndex(index);
	}

	#findById(id: string): PreparedQueryRecord | undefined {
		return this.#table.get(compositeKey(foldCase(id)));
	}

	#findByName(foldedName: string): PreparedQueryRecord | undefined {
		const id = this.#idsByName.get(compositeKey(foldedName));
		return id === undefined ? undefined : this.#findById(id);
	}

	#assertNameFree(content: PreparedQueryContent): void {
		const holder = this.#findByName(foldCase(content.name));
		if (holder !== undefined && holder.id !== content.id && isFindableByName(content)) {
			throw invalid(
				content.name === ""
					? "a query template with an empty name already exists"
					: `name '${content.name}' aliases an existing query name`,
			);
		}

		// Queries are looked up by ID first, so a name must not equal another query's ID.
		if (content.name !== "" && this.#findById(content.name) !== undefined)
			throw invalid(`name '${content.name}' aliases an existing query ID`);
	}

	#add(record: PreparedQueryRecord): void {
		this.#table.put(compositeKey(foldCase(record.id)), record);
		if (isFindableByName(record)) this.#idsByName.set(compositeKey(foldCase(record.name)), record.id);
		if (record.session !== "") this.#idsBySession.set(compositeKey(record.session, record.id), record.id);
	}

	#unindex(record: PreparedQueryRecord): void {
		if (isFindableByName(record)) this.#idsByName.delete(compositeKey(foldCase(record.name)));
		if (record.session !== "") this.#idsBySession.delete(compositeKey(record.session, record.id));
	}
}

function isTemplate({ template }: PreparedQueryContent): boolean {
	return template.type !== "";
}

/** Returns whether a query can be found by name: either it has a name, or it is the catch-all template. */
function isFindableByName(query: PreparedQueryContent): boolean {
	return query.name !== "" || isTemplate(query);
}

function invalid(message: string): DiscoError {
	return new DiscoError("QUERY_INVALID", message);
}
