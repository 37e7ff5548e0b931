import type { Journal } from "../journal.ts";
import type { KvRevision } from "../records.ts";

/**
 * The list is compacted once it has at least this many revisions and has doubled since the last compaction, or once the
 * values of forgotten revisions reach `forgottenBytesMax`.
 */
const compactionLengthMin = 1_024;
const forgottenBytesMax = 8 * 1024 * 1024;

/**
 * Lists the revisions of all keys, oldest first, which is the order in which the history drops ("forgets") them when it
 * is full. Log indexes never decrease, so new revisions are simply appended. A revision that is forgotten early, for
 * example because its key has too many, is only marked. It stays in the list until the next compaction, which is
 * cheaper than searching for it.
 */
export class RevisionAges {
	readonly #journal: Journal;
	/** Revisions that are still in the list but no longer in the history. */
	readonly #forgotten = new Set<KvRevision>();
	#forgottenBytes = 0;
	#revisions: KvRevision[] = [];
	/** Position of the oldest revision. `takeOldest` has already removed those before it. */
	#start = 0;
	/** False after `load`, until the list is sorted on its next use. */
	#isSorted = true;
	/** Indexes of the writes whose revisions were not added in key order. */
	#unordered = new Set<number>();
	/** Index of the last write that `#orderOldestWrite` has processed. */
	#orderedAt = -1;
	/** The length at which the list is next compacted. */
	#compactAtLength = compactionLengthMin;

	constructor(journal: Journal) {
		this.#journal = journal;
	}

	/** Number of revisions in memory, including forgotten ones. */
	get size(): number {
		return this.#revisions.length;
	}

	add(revision: KvRevision): void {
		this.#sort();
		const last = this.#revisions.at(-1);
		const index = addedAtIndex(revision);
		if (last !== undefined && addedAtIndex(last) === index && compareByKey(last, revision) > 0)
			this.#unordered.add(index);
		this.#revisions.push(revision);
		if (this.#journal.recording) this.#journal.onRollback(() => this.forget(revision));
	}

	/** Marks a revision as no longer in the history. */
	forget(revision: KvRevision): void {
		const sizeBytes = revision.value?.length ?? 0;
		this.#forgotten.add(revision);
		this.#forgottenBytes += sizeBytes;

		if (!this.#journal.recording) return;
		this.#journal.onRollback(() => {
			this.#forgotten.delete(revision);
			this.#forgottenBytes -= sizeBytes;
		});
	}

	/**
	 * Frees the memory of forgotten revisions if there are many of them or they are large. Does nothing in a transaction,
	 * because a rollback may bring them back.
	 */
	compact(): void {
		if (this.#journal.recording) return;
		if (this.#revisions.length < this.#compactAtLength && this.#forgottenBytes < forgottenBytesMax) return;

		this.#revisions = this.#revisions.slice(this.#start);
		if (this.#forgotten.size > 0)
			this.#revisions = this.#revisions.filter((revision) => !this.#forgotten.has(revision));
		if (this.#unordered.size > 0) {
			const unordered = this.#revisions.map(addedAtIndex).filter((index) => this.#unordered.has(index));
			this.#unordered = new Set(unordered);
		}

		this.#forgotten.clear();
		this.#forgottenBytes = 0;
		this.#start = 0;
		this.#compactAtLength = Math.max(compactionLengthMin, this.#revisions.length * 2);
	}

	/** Loads a revision from a snapshot. Revisions may arrive in any order. */
	load(revision: KvRevision): void {
		this.#revisions.push(revision);
		this.#isSorted = false;
	}

	/** Removes and returns the oldest revision that the history still has. */
	takeOldest(): KvRevision | undefined {
		this.#sort();
		const [start, forgottenBytes] = [this.#start, this.#forgottenBytes];
		if (this.#journal.recording) {
			this.#journal.onRollback(() => {
				this.#start = start;
				this.#forgottenBytes = forgottenBytes;
			});
		}

		while (this.#start < this.#revisions.length) {
			this.#orderOldestWrite();
			const revision = this.#revisions[this.#start++] as KvRevision;
			if (this.#forgotten.has(revision)) continue;
			// The array still refers to this revision, so its value uses memory until the next compaction.
			this.#forgottenBytes += revision.value?.length ?? 0;
			return revision;
		}
		return undefined;
	}

	/**
	 * Sorts the revisions of the oldest write by key. All servers must forget the same revisions, but a server that was
	 * restored from a snapshot does not know the order in which a write changed its keys, so all servers use key order.
	 * The write that is being applied needs no sorting, because every server sees its changes in the same order.
	 */
	#orderOldestWrite(): void {
		const index = addedAtIndex(this.#revisions[this.#start] as KvRevision);
		if (index === this.#orderedAt || index === addedAtIndex(this.#revisions.at(-1) as KvRevision)) return;
		this.#orderedAt = index;

		// Skip writes that are already in order, such as a large recursive delete, whose keys would take long to sort.
		if (!this.#unordered.delete(index)) return;
		let end = this.#start + 1;
		while (addedAtIndex(this.#revisions[end] as KvRevision) === index) end++;
		if (end === this.#start + 1) return;
		const ordered = this.#revisions.slice(this.#start, end).sort(compareByKey);
		for (const [at, revision] of ordered.entries()) this.#revisions[this.#start + at] = revision;
	}

	/** Returns the revisions that the write with this index added to the history. */
	at(index: number): KvRevision[] {
		this.#sort();
		let low = this.#start;
		let high = this.#revisions.length;
		while (low < high) {
			const middle = (low + high) >>> 1;
			if (addedAtIndex(this.#revisions[middle] as KvRevision) < index) low = middle + 1;
			else high = middle;
		}

		const found: KvRevision[] = [];
		for (let at = low; at < this.#revisions.length; at++) {
			const revision = this.#revisions[at] as KvRevision;
			if (addedAtIndex(revision) !== index) break;
			if (!this.#forgotten.has(revision)) found.push(revision);
		}
		return found;
	}

	#sort(): void {
		if (this.#isSorted) return;
		this.#revisions.sort((a, b) => addedAtIndex(a) - addedAtIndex(b) || compareByKey(a, b));
		this.#unordered.clear();
		this.#isSorted = true;
		this.#compactAtLength = Math.max(compactionLengthMin, this.#revisions.length * 2);
	}
}

/** Orders revisions by key. The state before a write comes before the state after it. */
function compareByKey(a: KvRevision, b: KvRevision): number {
	if (a.key === b.key) return a.index - b.index;
	return a.key < b.key ? -1 : 1;
}

/** Returns the index of the write that added a revision to the history. */
function addedAtIndex({ index, replacedAt }: KvRevision): number {
	return replacedAt ?? index;
}
