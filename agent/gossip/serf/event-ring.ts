/** Remembers recent items by Lamport time, to recognize duplicates and items that are too old. */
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
	 * Adds the item and returns whether it is new. `now` is the value of the Lamport clock after it has witnessed `time`.
	 */
	add(time: number, item: T, now: number): boolean {
		const size = this.#slots.length;
		if (time < this.minTime) return false;
		if (now > size && time < now - size) return false;

		const at = time % size;
		const slot = this.#slots[at];
		if (slot?.time !== time) {
			this.#slots[at] = { time, items: [item] };
			return true;
		}

		if (slot.items.some((known) => this.#isSame(known, item))) return false;
		// Limit the number of items per Lamport time. No real pool produces this many, so any more are a flood.
		if (slot.items.length >= size) return false;
		slot.items.push(item);
		return true;
	}

	slots(): readonly ({ readonly time: number; readonly items: readonly T[] } | undefined)[] {
		return this.#slots;
	}
}
