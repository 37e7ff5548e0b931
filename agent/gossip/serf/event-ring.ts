/**
 * Remembers recent user events or queries, to recognize duplicates and items that are too old. It is a ring buffer with
 * one slot for each of the last `size` Lamport times. A slot holds a list, because several members can send items with
 * the same time.
 */
export class EventRing<T> {
	readonly #slots: ({ readonly time: number; readonly items: T[] } | undefined)[];
	readonly #isSame: (a: T, b: T) => boolean;
	/** Items with an earlier Lamport time are dropped. */
	minTime = 0;

	constructor(size: number, isSame: (a: T, b: T) => boolean) {
		this.#slots = new Array(size).fill(undefined);
		this.#isSame = isSame;
	}

	/**
	 * Adds the item and returns true, or returns false if it is a duplicate or too old. `now` is the current value of the
	 * Lamport clock, which must already have witnessed `time`.
	 */
	add(time: number, item: T, now: number): boolean {
		const size = this.#slots.length;
		if (time < this.minTime) return false;
		// The item's slot may have been reused, so there is no way to tell whether it is a duplicate.
		const isOlderThanRing = now > size && time < now - size;
		if (isOlderThanRing) return false;

		const at = time % size;
		const slot = this.#slots[at];
		if (slot?.time !== time) {
			this.#slots[at] = { time, items: [item] };
			return true;
		}

		if (slot.items.some((known) => this.#isSame(known, item))) return false;
		// Limit the number of items per Lamport time. No real pool produces this many, so more would mean that someone is
		// flooding it.
		if (slot.items.length >= size) return false;
		slot.items.push(item);
		return true;
	}

	slots(): readonly ({ readonly time: number; readonly items: readonly T[] } | undefined)[] {
		return this.#slots;
	}
}
