import type { TableName, TopicKind, Watches } from "./watches.ts";

/**
 * Collects what a result depends on, so that a blocking query can wait for it to change. A dependency is either a KV
 * prefix or a topic, which names one record or table (for example `service:web`).
 *
 * Pass one new set to all the reads that make up a result, then call `wait`. If `wait` is never called, no cleanup is
 * needed.
 */
export class WatchSet {
	/** An array is cheaper than a set here, because there are usually only one or two topics. */
	#topics: string[] = [];
	#prefixes: string[] = [];
	#watches: Watches | undefined;
	/** The store's change counter (`Watches.changes`) at the first read. */
	#changes = 0;
	/**
	 * Whether the result's index is shared with unrelated records, for example because it is the index of a whole table.
	 * Such an index can advance without any change to this set's topics, so a cached response cannot rely on the topics
	 * alone. Always true if the result depends on a key prefix.
	 */
	hasSharedIndex = false;

	/** The topics that the reads depend on, for example `service:web`. */
	get topics(): readonly string[] {
		return this.#topics;
	}

	/** The store's change counter at the first read, or undefined if nothing was read. */
	get changes(): number | undefined {
		return this.#watches === undefined ? undefined : this.#changes;
	}

	/** Replaces this set's dependencies with those of `other`. */
	copy(other: WatchSet): void {
		this.#topics = other.#topics;
		this.#prefixes = other.#prefixes;
		this.#watches = other.#watches;
		this.#changes = other.#changes;
		this.hasSharedIndex ||= other.hasSharedIndex;
	}

	/** Whether something was read, and nothing in the store has changed since then. */
	get isCurrent(): boolean {
		return this.#watches !== undefined && this.#watches.changes === this.#changes;
	}

	/**
	 * Calls `onChange` once, in a later iteration of the event loop, when something that the reads depend on has changed.
	 * The result then usually has a newer index.
	 *
	 * If anything in the store changed between the first read and this call, `onChange` is called as soon as possible, so
	 * that no change is missed. This never happens to callers that read and wait synchronously.
	 *
	 * The returned function cancels the wait, after which `onChange` is not called. It is safe to call more than once.
	 */
	wait(onChange: () => void): () => void {
		const watches = this.#watches;
		if (watches === undefined) return () => undefined;
		if (watches.changes !== this.#changes) return watches.wakeSoon(onChange);
		return watches.wait(this.#topics, this.#prefixes, onChange);
	}

	/** Records that the read depends on this record or key. Called by the state store. */
	add(watches: Watches, kind: Exclude<TopicKind, "table">, name: string): void {
		this.#attachTo(watches);
		addUnique(this.#topics, `${kind}:${name}`);
	}

	/** Records that the read depends on the whole table. Called by the state store. */
	addTable(watches: Watches, table: TableName): void {
		this.#attachTo(watches);
		addUnique(this.#topics, `table:${table}`);
	}

	/** Records that the read depends on every key that begins with `prefix`. Called by the state store. */
	addPrefix(watches: Watches, prefix: string): void {
		this.#attachTo(watches);
		addUnique(this.#prefixes, prefix);
	}

	#attachTo(watches: Watches): void {
		if (this.#watches !== undefined) return;
		this.#watches = watches;
		this.#changes = watches.changes;
	}
}

function addUnique(names: string[], name: string): void {
	if (!names.includes(name)) names.push(name);
}

/** Records that a result's index can also advance because of unrelated changes (see `WatchSet.hasSharedIndex`). */
export function markIndexAsShared(watchSet: WatchSet | undefined): void {
	if (watchSet !== undefined) watchSet.hasSharedIndex = true;
}
