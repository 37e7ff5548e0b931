/** Limits concurrency: high enough to hide the round trips, but low enough not to overload the agent. */
const atOnceMax = 16;

/** Maps `items` with limited concurrency. The results keep the order of the items. */
export async function inTurns<Item, Result>(
	items: readonly Item[],
	map: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
	const results: Result[] = [];
	let next = 0;
	const work = async () => {
		while (next < items.length) {
			const at = next++;
			results[at] = await map(items[at] as Item);
		}
	};

	await Promise.all(Array.from({ length: Math.min(atOnceMax, items.length) }, work));
	return results;
}
