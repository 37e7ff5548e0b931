import type { Random } from "../../lib/env/index.ts";

/** Returns a copy of the array in random order. */
export function shuffleFromFront<Item>(items: readonly Item[], random: Random): Item[] {
	return [...shuffleLazily(items, random)];
}

/**
 * Returns the items in random order (Fisher-Yates from the front), and draws each one only when it is first needed.
 * Every iteration has the same order.
 */
export function shuffleLazily<Item>(items: readonly Item[], random: Random): Iterable<Item> {
	return items.length <= 1 ? items : new LazyShuffle(items, random);
}

class LazyShuffle<Item> implements Iterable<Item> {
	readonly #items: Item[];
	readonly #random: Random;
	#drawnCount = 0;

	constructor(items: readonly Item[], random: Random) {
		this.#items = [...items];
		this.#random = random;
	}

	*[Symbol.iterator](): Iterator<Item> {
		const items = this.#items;
		for (let at = 0; at < items.length; at++) {
			if (at === this.#drawnCount && at < items.length - 1) {
				const chosen = at + Math.floor(this.#random.next() * (items.length - at));
				const displaced = items[at] as Item;
				items[at] = items[chosen] as Item;
				items[chosen] = displaced;
				this.#drawnCount++;
			}
			yield items[at] as Item;
		}
	}
}

/**
 * Returns a copy of the array in weighted random order: an element with twice the weight of another is twice as likely
 * to come first (Efraimidis and Spirakis 2006). Elements with a weight of 0 come last.
 */
export function shuffleWeighted<Item>(
	items: readonly Item[],
	weightOf: (item: Item) => number,
	random: Random,
): Item[] {
	// Each item gets a random arrival time that is exponentially distributed, with its weight as the rate.
	const arrival = (weight: number) =>
		weight > 0 ? -Math.log(1 - random.next()) / weight : Number.MAX_VALUE * (0.5 + random.next() / 2);
	return items
		.map((item) => ({ item, arrival: arrival(weightOf(item)) }))
		.sort((a, b) => a.arrival - b.arrival)
		.map(({ item }) => item);
}
