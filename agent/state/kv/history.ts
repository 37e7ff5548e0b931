import { byteOrderKey } from "../byte-order.ts";
import type { DeletedTree } from "../deleted-tree.ts";
import type { Journal } from "../journal.ts";
import { OrderedMap } from "../ordered-map.ts";
import { PrefixMap } from "../prefix-map.ts";
import type { KvHistoryRule, KvRecord, KvRevision } from "../records.ts";
import { textBytes } from "../sizes.ts";
import { PendingRevisions } from "./pending-revisions.ts";
import { RevisionAges } from "./revision-ages.ts";

/**
 * Limits on the revisions of all keys together: their number, and the total size of their values. When either is
 * exceeded, the oldest revisions are dropped.
 */
export const historyRevisionsMax = 100_000;
export const historyBytesMax = 64 * 1024 * 1024;

/**
 * Keeps the revisions of the keys that match a history rule. Other keys cost nothing. When a key without revisions
 * changes, its state before the change is kept, too, so that the last change to any key can be reverted.
 *
 * A large recursive delete has too many keys to record at once, so it is queued and added gradually by `catchUp`. Later
 * changes queue up behind it, to preserve the order.
 */
export class KvHistory {
	readonly #journal: Journal;
	/** The revisions of each key, oldest first. A list is never modified; a write replaces it. */
	readonly #revisions: OrderedMap<readonly KvRevision[]>;
	/** The revisions of all keys, oldest first. Determines which ones are dropped when a limit is exceeded. */
	readonly #ages: RevisionAges;
	/** Large recursive deletes that have not been added to `#revisions` yet, and all changes that came after them. */
	readonly #pending = new PendingRevisions();
	/** Number of revisions in all lists. */
	#count = 0;
	/** The size of the revisions' values and notes. */
	#sizeBytes = 0;
	/** The memory used by the revisions, excluding their values and notes. */
	#overheadBytes = 0;
	#rules = new PrefixMap<KvHistoryRule>();

	constructor(journal: Journal) {
		this.#journal = journal;
		this.#revisions = new OrderedMap(journal);
		this.#ages = new RevisionAges(journal);
	}

	get count(): number {
		return this.#count;
	}

	/** The memory used by all revisions. A value counts even if it is also its key's current value. */
	get memoryBytes(): number {
		return this.#sizeBytes + this.#overheadBytes;
	}

	/** Drops the oldest revisions until at most `countMax` are left. */
	trimToNewest(countMax: number): void {
		this.catchUp();
		this.#enforceLimits(countMax);
		this.#ages.compact();
	}

	rules(): KvHistoryRule[] {
		const rules: KvHistoryRule[] = [];
		for (const prefix of this.#rules.prefixes()) {
			const rule = this.#rules.get(prefix);
			if (rule !== undefined) rules.push(rule);
		}
		return rules;
	}

	/** Returns how many revisions of a key are kept. The rule with the longest matching prefix wins. */
	revisionsMaxFor(key: string): number {
		let bestRule: KvHistoryRule | undefined;
		this.#rules.forEachPrefixOf(key, (rule) => {
			if (bestRule === undefined || rule.prefix.length > bestRule.prefix.length) bestRule = rule;
		});
		return bestRule?.revisionsMax ?? 0;
	}

	/** Returns the revisions of a key, oldest first, including those that are still queued. */
	listRevisions(key: string): readonly KvRevision[] {
		let revisions = this.#storedRevisions(key);
		if (this.#pending.isEmpty) return revisions;

		const keepCount = this.revisionsMaxFor(key);
		if (keepCount === 0) return revisions;
		for (const { revision, before } of this.#pending.listRevisions(key))
			revisions = addRevision(revisions, keepCount, revision, before).kept;
		return revisions;
	}

	/** Returns the keys below a prefix that have stored revisions, in byte order. Deleted keys are among them. */
	listKeys(prefix: string): readonly string[] {
		return this.#revisions.listByPrefix(byteOrderKey(prefix)).flatMap(([first]) => first?.key ?? []);
	}

	/** Returns the revisions that were written at an index, ordered by key. */
	at(index: number): readonly KvRevision[] {
		this.catchUp();
		// Filter out the earlier states that this write added retroactively, because they have an older index.
		const found = this.#ages.at(index).filter((revision) => revision.index === index);
		return found.sort((a, b) => (byteOrderKey(a.key) < byteOrderKey(b.key) ? -1 : 1));
	}

	/**
	 * Stores a revision if a rule covers its key. If a key has several revisions at one index, the last one is kept.
	 * `before` is the record that the write replaces.
	 */
	add(revision: KvRevision, before?: KvRecord): void {
		const keepCount = this.revisionsMaxFor(revision.key);
		if (keepCount === 0) return;

		const { recording } = this.#journal;
		// Do not catch up inside a transaction, because a rollback would then undo the revisions of other writes.
		if (this.#pending.isFull && !recording) this.catchUp();

		if (this.#pending.isEmpty) {
			this.#add(revision, before, keepCount);
			return;
		}
		this.#pending.add({ revision, before });
		if (recording) this.#journal.onRollback(() => this.#pending.removeLast());
	}

	/** Queues the deletion of many keys, which `catchUp` adds to the lists later. Do not call this in a transaction. */
	addDeleted(tree: DeletedTree): void {
		if (this.rules().some(({ revisionsMax }) => revisionsMax > 0)) this.#pending.addTree(tree);
	}

	/** Whether `catchUp` has nothing to do. */
	get isComplete(): boolean {
		return this.#pending.isEmpty;
	}

	/** Whether so many revisions are waiting for `catchUp` that later writes should wait, too. */
	get isFarBehind(): boolean {
		return this.#pending.isLong;
	}

	/**
	 * Moves up to `countMax` queued revisions into the lists. The outcome does not depend on when this is called, because
	 * revisions are always added in the order of their writes, so all servers end up with the same history.
	 */
	catchUp(countMax = Number.POSITIVE_INFINITY): void {
		if (!this.#pending.isEmpty) this.#pending.take(countMax, ({ revision, before }) => this.#add(revision, before));
	}

	#add(revision: KvRevision, before: KvRecord | undefined, keepCount = this.revisionsMaxFor(revision.key)): void {
		if (keepCount === 0) return;

		const orderKey = byteOrderKey(revision.key);
		const stored = this.#revisions.get(orderKey) ?? noRevisions;
		const { kept, previous, forgotten } = addRevision(stored, keepCount, revision, before);
		this.#revisions.set(orderKey, kept);
		if (previous !== undefined) this.#ages.add(previous);
		this.#ages.add(revision);

		let addedBytes = payloadBytes(revision) + (previous === undefined ? 0 : payloadBytes(previous));
		for (const each of forgotten) {
			addedBytes -= payloadBytes(each);
			this.#ages.forget(each);
		}
		this.#updateTotals(revision.key, kept.length - stored.length, addedBytes);

		this.#enforceLimits();
		this.#ages.compact();
	}

	/** Frees the memory of dropped revisions. Call this after a transaction, during which compaction is suspended. */
	compact(): void {
		this.#ages.compact();
	}

	/** Replaces all rules, and drops the revisions that the new rules do not keep. */
	setRules(rules: readonly KvHistoryRule[]): void {
		this.catchUp();
		this.loadRules(rules);
		for (const revisions of [...this.#revisions.values()]) {
			const key = revisions[0]?.key ?? "";
			this.#dropRevisions(key, revisions.length - this.revisionsMaxFor(key));
		}
		this.#ages.compact();
	}

	snapshot(): { readonly rules: readonly KvHistoryRule[]; readonly revisions: Iterable<KvRevision> } {
		this.catchUp();
		const lists = this.#revisions.clone();
		return { rules: this.rules(), revisions: flatten(lists.values()) };
	}

	/** Loads a revision from a snapshot into a new history. The revisions of each key must arrive in order. */
	load(revision: KvRevision): void {
		this.#revisions.set(byteOrderKey(revision.key), [...this.listRevisions(revision.key), Object.freeze(revision)]);
		this.#ages.load(revision);
		this.#updateTotals(revision.key, 1, payloadBytes(revision));
	}

	/** Replaces the rules without dropping any revisions. A restore calls this directly. */
	loadRules(rules: readonly KvHistoryRule[]): void {
		this.#rules = new PrefixMap();
		for (const { prefix, revisionsMax } of rules) this.#rules.set(prefix, Object.freeze({ prefix, revisionsMax }));
	}

	/** Returns the revisions in a key's list, excluding those that are still queued. */
	#storedRevisions(key: string): readonly KvRevision[] {
		return this.#revisions.get(byteOrderKey(key)) ?? noRevisions;
	}

	/** Drops the oldest `count` revisions of a key. */
	#dropRevisions(key: string, count: number): void {
		if (count <= 0) return;
		for (const revision of this.#storedRevisions(key).slice(0, count)) this.#ages.forget(revision);
		this.#dropOldestRevisions(key, count);
	}

	/** Removes the oldest revisions from a key's list, without updating `#ages`. */
	#dropOldestRevisions(key: string, count: number): void {
		const revisions = this.#storedRevisions(key);
		const forgottenCount = Math.min(count, revisions.length);
		let forgottenBytes = 0;
		for (let at = 0; at < forgottenCount; at++) forgottenBytes += payloadBytes(revisions[at] as KvRevision);

		if (count >= revisions.length) this.#revisions.delete(byteOrderKey(key));
		else this.#revisions.set(byteOrderKey(key), revisions.slice(count));
		this.#updateTotals(key, -forgottenCount, -forgottenBytes);
	}

	/** Drops the oldest revisions of all keys until their number and total size are within the limits. */
	#enforceLimits(countMax = historyRevisionsMax): void {
		while (this.#count > countMax || this.#sizeBytes > historyBytesMax) {
			const oldest = this.#ages.takeOldest();
			if (oldest === undefined) return;
			this.#dropOldestRevisions(oldest.key, 1);
		}
	}

	/**
	 * Updates the totals after revisions of a key were added or removed. Each revision has an overhead of about 200 bytes
	 * plus a copy of the key.
	 */
	#updateTotals(key: string, addedCount: number, addedBytes: number): void {
		if (this.#journal.recording) this.#journal.onRollback(() => this.#updateTotals(key, -addedCount, -addedBytes));
		this.#count += addedCount;
		this.#sizeBytes += addedBytes;
		this.#overheadBytes += addedCount * (200 + textBytes(key));
	}
}

const noRevisions: readonly KvRevision[] = [];

/**
 * Adds a revision to a key's list, keeping at most `keepCount`. Returns the new list, the key's previous state if that
 * was added too, and the revisions that were dropped. A secret drops all revisions up to the last plain value.
 */
function addRevision(
	stored: readonly KvRevision[],
	keepCount: number,
	revision: KvRevision,
	before: KvRecord | undefined,
): {
	readonly kept: readonly KvRevision[];
	readonly previous: KvRevision | undefined;
	readonly forgotten: readonly KvRevision[];
} {
	// If the key has no revisions yet, also store the state that this write replaces, so that the write can be reverted.
	const needsPreviousState =
		stored.length === 0 && keepCount > 1 && before !== undefined && before.modifyIndex < revision.index;
	const mayKeepPreviousState = !revision.secret || before?.secret;
	const previous = needsPreviousState && mayKeepPreviousState ? previousState(before, revision.index) : undefined;

	// A second write to the key at the same index, in one transaction, replaces the first write's revision.
	const end = stored.at(-1)?.index === revision.index ? stored.length - 1 : stored.length;
	const afterPlainValues = revision.secret ? stored.findLastIndex(hasPlainValue) + 1 : 0;
	const start = Math.max(0, end + 1 - keepCount, Math.min(afterPlainValues, end));
	Object.freeze(revision);
	const kept = previous === undefined ? sliceAndAppend(stored, start, end, revision) : [previous, revision];

	const keepsAll = start === 0 && end === stored.length;
	const forgotten = keepsAll ? noRevisions : stored.filter((_, at) => at < start || at >= end);
	return { kept, previous, forgotten };
}

function hasPlainValue({ value, secret }: KvRevision): boolean {
	return value !== undefined && !secret;
}

/**
 * Returns a slice of a list followed by one more revision. It copies by hand, because `push` would reserve room for 16
 * more items, and `concat` takes several times as long.
 */
function sliceAndAppend(
	stored: readonly KvRevision[],
	start: number,
	end: number,
	last: KvRevision,
): readonly KvRevision[] {
	const list = new Array<KvRevision>(end - start + 1);
	for (let at = start; at < end; at++) list[at - start] = stored[at] as KvRevision;
	list[end - start] = last;
	return list;
}

/** Converts the record that a write replaces into a revision. Its time and author are unknown. */
function previousState({ key, modifyIndex, value, flags, secret }: KvRecord, replacedAt: number): KvRevision {
	const revision = { key, index: modifyIndex, value, flags, timeMs: 0, author: "", replacedAt };
	return Object.freeze(secret ? { ...revision, secret } : revision);
}

function* flatten(lists: Iterable<readonly KvRevision[]>): Generator<KvRevision> {
	for (const list of lists) yield* list;
}

function payloadBytes({ value, note }: KvRevision): number {
	return (value?.length ?? 0) + (note?.length ?? 0);
}
