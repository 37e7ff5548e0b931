/** Limits concurrency: high enough to hide the round trips, but low enough not to overload the agent. */
const concurrencyMax = 16;

/** Maps `items` with limited concurrency. The results keep the order of the items. */
export async function mapConcurrently<Item, Result>(
	items: readonly Item[],
	map: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
	const results: Result[] = [];
	let nextIndex = 0;
	const runWorker = async () => {
		while (nextIndex < items.length) {
			const index = nextIndex++;
			results[index] = await map(items[index] as Item);
		}
	};

	await Promise.all(Array.from({ length: Math.min(concurrencyMax, items.length) }, runWorker));
	return results;
}
