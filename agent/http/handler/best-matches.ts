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
	const wanted = text.toLowerCase();
	const words = wanted.split(/\s+/);

	const groups: Item[][] = [[], [], []];
	for (const item of items) {
		const texts = getTexts(item).map((each) => each.toLowerCase());
		if (texts.includes(wanted)) groups[0]?.push(item);
		else if (texts.some((each) => each.startsWith(wanted))) groups[1]?.push(item);
		else if (words.every((word) => texts.some((each) => each.includes(word)))) groups[2]?.push(item);
	}

	return groups.flat().slice(0, countMax);
}
