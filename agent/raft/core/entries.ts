import { assert } from "../../../lib/errors.ts";
import type { Entry, Position } from "./types.ts";

/**
 * The part of the log that is in memory: all entries that have not been compacted, whether or not they are durable.
 *
 * The disk has the same entries through `durableIndex`. The caller gets new entries from `takeUnstored`, writes them,
 * and then calls `markStored`.
 */
export class Entries {
	#entries: Entry[];
	/** The position just before the first entry in memory. */
	#compacted: { index: number; term: number | undefined };
	#durableIndex: number;
	/** Index of the first entry that `takeUnstored` has not returned yet. */
	#nextIndexToStore: number;
	#sizeBytes = 0;

	/** `before` is the position before the first entry. Its term may be unknown. */
	constructor(before: { readonly index: number; readonly term: number | undefined }, entries: readonly Entry[]) {
		this.#compacted = { ...before };
		this.#entries = [...entries];

		let index = before.index;
		for (const entry of entries) {
			assert(entry.index === ++index, "entries are consecutive");
			this.#sizeBytes += entry.data.length;
		}

		this.#durableIndex = this.lastIndex;
		this.#nextIndexToStore = this.lastIndex + 1;
	}

	/** Index of the last entry that is no longer in memory. */
	get compactedIndex(): number {
		return this.#compacted.index;
	}

	get lastIndex(): number {
		return this.#compacted.index + this.#entries.length;
	}

	get last(): Position {
		return this.#entries.at(-1) ?? { index: this.#compacted.index, term: this.#compacted.term ?? 0 };
	}

	get durableIndex(): number {
		return this.#durableIndex;
	}

	/** Size of the commands in memory, in bytes. */
	get sizeBytes(): number {
		return this.#sizeBytes;
	}

	/**
	 * Returns the term of an entry, or undefined if the entry is not in memory. Index 0, the position before all entries,
	 * has term 0.
	 */
	termAt(index: number): number | undefined {
		if (index === 0) return 0;
		if (index === this.#compacted.index) return this.#compacted.term;
		return this.#entries[index - this.#compacted.index - 1]?.term;
	}

	at(index: number): Entry | undefined {
		return this.#entries[index - this.#compacted.index - 1];
	}

	/**
	 * Returns the entries starting at `fromIndex`: at most `countMax` entries or `bytesMax` bytes of commands, but at
	 * least one entry.
	 */
	slice(fromIndex: number, countMax: number, bytesMax: number): Entry[] {
		const begin = fromIndex - this.#compacted.index - 1;
		assert(begin >= 0, "compacted entries are never requested");

		let end = begin;
		for (let bytes = 0; end < this.#entries.length && end - begin < countMax; end++) {
			bytes += (this.#entries[end] as Entry).data.length;
			if (end > begin && bytes > bytesMax) break;
		}
		return this.#entries.slice(begin, end);
	}

	append(entry: Entry): void {
		assert(entry.index === this.lastIndex + 1, "entries are consecutive");
		assert(entry.term >= this.last.term, "terms do not decrease along the log");
		this.#entries.push(entry);
		this.#sizeBytes += entry.data.length;
	}

	/** Removes the entries from `index` onward. */
	truncateFrom(index: number): void {
		assert(index > this.#compacted.index, "compacted entries are never truncated");
		for (const { data } of this.#entries.splice(index - this.#compacted.index - 1)) this.#sizeBytes -= data.length;
		this.#durableIndex = Math.min(this.#durableIndex, index - 1);
		this.#nextIndexToStore = Math.min(this.#nextIndexToStore, index);
	}

	/** Returns the entries that must be written next. Each entry is returned only once. */
	takeUnstored(): Entry[] {
		const taken = this.#entries.slice(this.#nextIndexToStore - this.#compacted.index - 1);
		this.#nextIndexToStore = this.lastIndex + 1;
		return taken;
	}

	get hasUnstored(): boolean {
		return this.#nextIndexToStore <= this.lastIndex;
	}

	/**
	 * Called when the entries from `takeUnstored` are on disk through `index`. Entries that were truncated during the
	 * write do not count as durable, because other entries may have taken their indexes.
	 */
	markStored(index: number): void {
		this.#durableIndex = Math.max(this.#durableIndex, Math.min(index, this.#nextIndexToStore - 1));
	}

	/** Removes the entries through `index` from memory, because a snapshot covers them. */
	compact(index: number): void {
		if (index <= this.#compacted.index) return;
		assert(index <= this.lastIndex, "only existing entries are compacted");
		const term = this.termAt(index);
		for (const { data } of this.#entries.splice(0, index - this.#compacted.index)) this.#sizeBytes -= data.length;
		this.#compacted = { index, term };
	}

	/** Replaces all entries with a snapshot. */
	reset({ index, term }: Position): void {
		this.#entries = [];
		this.#sizeBytes = 0;
		this.#compacted = { index, term };
		this.#durableIndex = index;
		this.#nextIndexToStore = index + 1;
	}
}
