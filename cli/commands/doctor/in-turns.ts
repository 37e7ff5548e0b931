/** Limits the parallel calls: enough to hide the round trips, but few enough not to disturb the agent. */
const atOnceMax = 16;

/** Maps `items` in order, with a few calls at a time. */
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
