import type { Random } from "../../lib/env/index.ts";

/** Returns a copy of the array in random order (Fisher-Yates from the front). */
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
