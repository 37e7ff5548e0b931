import { DiscoError } from "../../lib/errors.ts";
import { compositeKey, foldCase } from "./byte-order.ts";
import type { Journal } from "./journal.ts";
import { ListedTable } from "./listed-table.ts";
import { OrderedMap } from "./ordered-map.ts";
import type { QueryResult, SessionContent, SessionRecord } from "./records.ts";
import type { WatchSet } from "./watch-set.ts";
import type { Watches } from "./watches.ts";

/**
 * Stores sessions, which can hold locks on keys. The constructor's `onEnd` callback is called for each session that
 * ends, so that the KV table can release or delete its keys.
 */
export class SessionTable {
	readonly #onEnd: (index: number, session: SessionRecord) => void;
	readonly #table: ListedTable<SessionRecord>;

	// Secondary indexes, derived from the records.
	/** Session IDs, keyed by node name and then by session ID. */
	readonly #idsByNode: OrderedMap<string>;
	/** Session IDs, keyed by node name, then check ID, then session ID. */
	readonly #idsByCheck: OrderedMap<string>;

	constructor(watches: Watches, journal: Journal, onEnd: (index: number, session: SessionRecord) => void) {
		this.#onEnd = onEnd;
		this.#table = new ListedTable("sessions", watches, journal);
		this.#idsByNode = new OrderedMap(journal);
		this.#idsByCheck = new OrderedMap(journal);
	}

	get sizeBytes(): number {
		return this.#table.sizeBytes;
	}

	has(id: string): boolean {
		return this.#table.get(compositeKey(id)) !== undefined;
	}

	get(id: string, watchSet: WatchSet | undefined): QueryResult<SessionRecord | undefined> {
		return this.#table.toResult(this.#table.get(compositeKey(id)), watchSet);
	}

	/** Returns all sessions, ordered by ID. */
	list(watchSet: WatchSet | undefined): QueryResult<readonly SessionRecord[]> {
		return this.#table.list(watchSet);
	}

	/** Creates a session. The caller has checked that the node and the checks exist. Fails with `SESSION_EXISTS`. */
	create(index: number, content: SessionContent): void {
		if (this.has(content.id))
			throw new DiscoError("SESSION_EXISTS", `session ${content.id} already exists; create one with a new ID`);
		this.load({ ...content, createIndex: index, modifyIndex: index });
		this.#table.changed(index);
	}

	/** Does nothing if no session has this ID. */
	destroy(index: number, id: string): void {
		const session = this.#table.get(compositeKey(id));
		if (session === undefined) return;

		this.#table.delete(compositeKey(id));
		for (const [ids, key] of this.#indexEntries(session)) ids.delete(key);
		this.#table.changed(index);
		this.#onEnd(index, session);
	}

	/** Ends the sessions of a node that was removed or renamed. */
	nodeRemoved(index: number, node: string): void {
		for (const id of this.#idsByNode.listByPrefix(compositeKey(foldCase(node)))) this.destroy(index, id);
	}

	/** Ends the sessions that are bound to a check that became critical or was removed. */
	checkFailedOrRemoved(index: number, node: string, checkId: string): void {
		const bound = this.#idsByCheck.listByPrefix(compositeKey(foldCase(node), foldCase(checkId)));
		for (const id of bound) this.destroy(index, id);
	}

	snapshot(): { readonly index: number; readonly records: IterableIterator<SessionRecord> } {
		return this.#table.snapshot();
	}

	/** Loads a snapshot record into a new table. */
	load(record: SessionRecord): void {
		this.#table.put(compositeKey(record.id), record);
		for (const [ids, key] of this.#indexEntries(record)) ids.set(key, record.id);
	}

	/** Sets the table's index at the end of a restore. */
	loadIndex(index: number): void {
		this.#table.loadIndex(index);
	}

	/** Returns the session's entries in the secondary indexes, as pairs of map and key. */
	#indexEntries(session: SessionRecord): [OrderedMap<string>, string][] {
		const { id } = session;
		const node = foldCase(session.node);
		const checkEntries = checksOfSession(session).map((check): [OrderedMap<string>, string] => [
			this.#idsByCheck,
			compositeKey(node, foldCase(check), id),
		]);
		return [[this.#idsByNode, compositeKey(node, id)], ...checkEntries];
	}
}

/** Returns every check that the session is bound to. */
export function checksOfSession({ nodeChecks, serviceChecks, oldChecks = [] }: SessionContent): readonly string[] {
	return [...nodeChecks, ...serviceChecks, ...oldChecks];
}
