import type { Random } from "../../lib/env/index.ts";

/**
 * Returns a copy of the array in random order (Fisher-Yates from the front). The first elements depend only on the
 * first random numbers. `NumberDrawer`, which the fast path uses, can therefore stop once an answer is full and still
 * choose the same elements as this function.
 */
export function shuffleFromFront<Item>(items: readonly Item[], random: Random): Item[] {
	const drawn = [...items];
	for (let at = 0; at < drawn.length - 1; at++) {
		const chosen = at + Math.floor(random.next() * (drawn.length - at));
		const displaced = drawn[at] as Item;
		drawn[at] = drawn[chosen] as Item;
		drawn[chosen] = displaced;
	}
	return drawn;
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

/** Draws distinct random numbers below `count`. The cost depends only on how many are drawn. */
export class NumberDrawer {
	readonly #numbers: Int32Array;
	/** For each position of the current draw, the position that it was swapped with, so that the swaps can be undone. */
	readonly #swapped: Int32Array;

	constructor(count: number) {
		this.#numbers = Int32Array.from({ length: count }, (_, at) => at);
		this.#swapped = new Int32Array(count);
	}

	/** Passes numbers to `take` in the order that `shuffleFromFront` would produce, until `take` returns true. */
	draw(random: Random, take: (number: number) => boolean): void {
		const numbers = this.#numbers;
		const count = numbers.length;

		let at = 0;
		for (let isDone = false; at < count && !isDone; at++) {
			const chosen = at + Math.floor(random.next() * (count - at));
			const number = numbers[chosen] as number;
			numbers[chosen] = numbers[at] as number;
			numbers[at] = number;
			this.#swapped[at] = chosen;
			isDone = take(number);
		}

		// Restore the original order, from which every draw starts.
		while (at-- > 0) {
			const chosen = this.#swapped[at] as number;
			const number = numbers[at] as number;
			numbers[at] = numbers[chosen] as number;
			numbers[chosen] = number;
		}
	}
}
