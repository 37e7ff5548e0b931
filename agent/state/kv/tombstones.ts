import { byteOrderKey } from "../byte-order.ts";
import type { Journal } from "../journal.ts";
import { OrderedMap } from "../ordered-map.ts";
import { textBytes } from "../sizes.ts";

/** Maximum number of tombstones. When it is exceeded, the oldest ones are forgotten. */
export const tombstonesMax = 65_536;

/**
 * Number of stored tombstones that `add` and `addMany`, respectively, scan for each new one. Both are greater than 1,
 * so that forgotten tombstones are removed faster than new ones are added.
 */
const scannedPerKey = 16;
const scannedPerKeyInBatch = 2;

export interface Tombstone {
	readonly key: string;
	readonly index: number;
}

/** The number of remembered deletes that share one log index. */
interface Group {
	readonly index: number;
	readonly count: number;
}

/**
 * Remembers the indexes at which keys were deleted, so that deletes also advance the index of a prefix. Only a limited
 * number of deletes is remembered. The "floor" is the index of the newest delete that was forgotten. No prefix reports
 * an index below the floor, so a client that missed a forgotten delete still learns that something has changed.
 *
 * All deletes with the same log index are forgotten together, and only the number of remembered deletes decides when
 * that happens. All servers therefore have the same floor, regardless of the order in which they added the deletes.
 *
 * Deletes at or below the floor are ignored immediately, but are removed from memory gradually by later calls, so that
 * no single call is slow.
 */
export class Tombstones {
	readonly #journal: Journal | undefined;
	/** Also contains forgotten deletes that have not been removed yet. */
	#byKey: OrderedMap<Tombstone>;
	/** The remembered deletes by index, so that the oldest come first. */
	#groups: OrderedMap<Group>;
	/** The total count of all groups. */
	#count = 0;
	#floor = 0;
	/** The key at which the scan for forgotten deletes last stopped. */
	#scanPosition: string | undefined;

	constructor(journal?: Journal) {
		this.#journal = journal;
		this.#byKey = new OrderedMap(journal, tombstoneBytes);
		this.#groups = new OrderedMap(journal);
	}

	get floor(): number {
		return this.#floor;
	}

	get count(): number {
		return this.#count;
	}

	get sizeBytes(): number {
		return this.#byKey.sizeBytes;
	}

	/** Forgets the oldest deletes until at most `countMax` are left, and frees their memory. */
	trimToNewest(countMax: number): void {
		this.#forgetOldest(countMax);
		this.#scanPosition = undefined;
		if (this.#count === 0) this.#clear();
		else this.#removeForgotten(Number.POSITIVE_INFINITY);
	}

	add(key: string, index: number): void {
		this.remove(key);
		// The floor can already be at this index if earlier keys of the same large delete exceeded the limit. The key then
		// needs no tombstone.
		if (index <= this.#floor) return;

		this.#byKey.set(byteOrderKey(key), { key, index });
		this.#adjustGroup(index, 1);
		this.#forgetOldest(tombstonesMax);
		// If the floor has reached the newest delete, all tombstones are forgotten and can be dropped in one step.
		if (index <= this.#floor) this.#clear();
		else this.#removeForgotten(scannedPerKey);
	}

	/** Does the same as calling `add` for each key, but faster. `makeRoom` must have been called for these deletes. */
	addMany(keys: readonly string[], index: number): void {
		for (const key of keys) {
			const orderKey = byteOrderKey(key);
			if (this.#byKey.has(orderKey)) this.remove(key);
			this.#byKey.set(orderKey, { key, index });
		}
		this.#adjustGroup(index, keys.length);
		this.#removeForgotten(keys.length * scannedPerKeyInBatch);
	}

	/**
	 * Raises the floor in advance, as far as adding `count` deletes at this index would raise it. The floor affects the
	 * index of query results, so it must not move later, while the tombstones are being added in batches.
	 */
	makeRoom(count: number, index: number): void {
		if (count <= tombstonesMax) {
			this.#forgetOldest(tombstonesMax - count);
			return;
		}
		this.#raiseFloor(index);
		this.#clear();
	}

	/** Removes a key's tombstone. A key that is created again does not need one, because its record has a newer index. */
	remove(key: string): void {
		const orderKey = byteOrderKey(key);
		const tombstone = this.#byKey.get(orderKey);
		if (tombstone === undefined) return;
		this.#byKey.delete(orderKey);
		if (tombstone.index > this.#floor) this.#adjustGroup(tombstone.index, -1);
	}

	/** Returns the index of the newest remembered delete under `prefix` (0: none). */
	newestIndexUnder(prefix: string): number {
		let newest = 0;
		this.#byKey.forEachPrefixed(byteOrderKey(prefix), ({ index }) => {
			if (index > this.#floor) newest = Math.max(newest, index);
			return true;
		});
		return newest;
	}

	/** Returns a consistent copy at almost no cost. */
	snapshot(): { readonly floor: number; readonly tombstones: IterableIterator<Tombstone> } {
		return { floor: this.#floor, tombstones: filterAboveFloor(this.#floor, this.#byKey.clone().values()) };
	}

	/** Loads the tombstones of a snapshot into a new instance. */
	restore(floor: number, tombstones: readonly Tombstone[]): void {
		this.#floor = floor;
		for (const { key, index } of [...tombstones].sort((a, b) => a.index - b.index)) this.add(key, index);
	}

	/** Raises the floor until at most `countMax` deletes are above it. */
	#forgetOldest(countMax: number): void {
		while (this.#count > countMax) {
			const { index, count } = this.#groups.firstPrefixed("") as Group;
			this.#adjustGroup(index, -count);
			this.#raiseFloor(index);
		}
	}

	/** Scans up to `scannedMax` more keys, and removes the forgotten deletes among them. */
	#removeForgotten(scannedMax: number): void {
		// If every stored tombstone is still remembered, there is nothing to remove.
		if (this.#byKey.size === this.#count) return;

		const forgotten: string[] = [];
		const range = { after: this.#scanPosition, countMax: scannedMax };
		this.#scanPosition = this.#byKey.visitSome("", range, ({ key, index }) => {
			if (index <= this.#floor) forgotten.push(key);
		});
		for (const key of forgotten) this.#byKey.delete(byteOrderKey(key));
	}

	/** Changes the number of remembered deletes with this index. */
	#adjustGroup(index: number, added: number): void {
		const groupKey = encodeSortableIndex(index);
		const count = (this.#groups.get(groupKey)?.count ?? 0) + added;
		if (count === 0) this.#groups.delete(groupKey);
		else this.#groups.set(groupKey, { index, count });
		this.#setCount(this.#count + added);
	}

	#clear(): void {
		const [byKey, groups] = [this.#byKey, this.#groups];
		this.#journal?.onRollback(() => {
			this.#byKey = byKey;
			this.#groups = groups;
		});

		this.#byKey = new OrderedMap(this.#journal, tombstoneBytes);
		this.#groups = new OrderedMap(this.#journal);
		this.#setCount(0);
	}

	#setCount(count: number): void {
		const before = this.#count;
		if (this.#journal?.recording === true)
			this.#journal.onRollback(() => {
				this.#count = before;
			});
		this.#count = count;
	}

	#raiseFloor(floor: number): void {
		const before = this.#floor;
		this.#journal?.onRollback(() => {
			this.#floor = before;
		});
		this.#floor = floor;
	}
}

function tombstoneBytes({ key }: Tombstone): number {
	return 150 + textBytes(key);
}

function* filterAboveFloor(floor: number, tombstones: Iterable<Tombstone>): Generator<Tombstone> {
	for (const tombstone of tombstones) if (tombstone.index > floor) yield tombstone;
}

/** Encodes an index as a string that sorts in numeric order. 2^53 has 11 digits in base 36. */
function encodeSortableIndex(index: number): string {
	return index.toString(36).padStart(11, "0");
}
