/** The array is compacted after this many items have been removed. */
const removedMax = 1_024;

/** A queue whose operations take the same time regardless of its length. */
export class Fifo<Item> {
	#items: (Item | undefined)[] = [];
	#at = 0;

	get length(): number {
		return this.#items.length - this.#at;
	}

	get first(): Item | undefined {
		return this.#items[this.#at];
	}

	push(item: Item): void {
		this.#items.push(item);
	}

	shift(): Item | undefined {
		const item = this.#items[this.#at];
		if (this.#at >= this.#items.length) return undefined;

		// Release the item now, because it may be large and the array is compacted only later.
		this.#items[this.#at++] = undefined;
		if (this.#at === this.#items.length || this.#at >= removedMax) {
			this.#items = this.#items.slice(this.#at);
			this.#at = 0;
		}
		return item;
	}
}
