/** The array is compacted after this many items have been removed. */
const removedMax = 1_024;

/**
 * A first-in, first-out queue. Unlike with `Array.shift`, removing an item does not move the remaining ones each time.
 */
export class Fifo<Item> {
	#items: (Item | undefined)[] = [];
	#head = 0;

	get length(): number {
		return this.#items.length - this.#head;
	}

	get first(): Item | undefined {
		return this.#items[this.#head];
	}

	push(item: Item): void {
		this.#items.push(item);
	}

	shift(): Item | undefined {
		const item = this.#items[this.#head];
		if (this.#head >= this.#items.length) return undefined;

		// Release the item now, because it may be large and the array is compacted only later.
		this.#items[this.#head++] = undefined;
		if (this.#head === this.#items.length || this.#head >= removedMax) {
			this.#items = this.#items.slice(this.#head);
			this.#head = 0;
		}
		return item;
	}
}
