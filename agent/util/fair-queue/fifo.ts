/** Number of removed items after which the array is shortened. */
const removedMax = 1_024;

/** A queue whose operations take the same time however long it is. */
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
		// The item may be large, and the array is shortened later.
		this.#items[this.#at++] = undefined;
		if (this.#at === this.#items.length || this.#at >= removedMax) {
			this.#items = this.#items.slice(this.#at);
			this.#at = 0;
		}
		return item;
	}
}
