/**
 * Returns the items that match `text`, best first: exact matches, then prefix matches, then items that contain all of
 * its words. Case is ignored, and items that match equally well keep their order.
 */
export function bestMatches<Item>(
	items: readonly Item[],
	text: string,
	countMax: number,
	getTexts: (item: Item) => readonly string[],
): readonly Item[] {
	const searchText = text.toLowerCase();
	const words = searchText.split(/\s+/);

	const exactMatches: Item[] = [];
	const prefixMatches: Item[] = [];
	const wordMatches: Item[] = [];
	for (const item of items) {
		const texts = getTexts(item).map((each) => each.toLowerCase());
		if (texts.includes(searchText)) exactMatches.push(item);
		else if (texts.some((each) => each.startsWith(searchText))) prefixMatches.push(item);
		else if (words.every((word) => texts.some((each) => each.includes(word)))) wordMatches.push(item);
	}

	return [...exactMatches, ...prefixMatches, ...wordMatches].slice(0, countMax);
}
