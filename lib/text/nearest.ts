/**
 * Returns the entry in `known` that a mistyped `word` most likely refers to: the nearest one within two edits, or
 * undefined.
 */
export function nearest(word: string, known: Iterable<string>): string | undefined {
	let best: string | undefined;
	// A candidate must be closer than this. The limit of `word.length` keeps a word of one or two letters from matching
	// an entry with which it has no letter in common.
	let bestDistance = Math.min(3, word.length);

	for (const candidate of known) {
		// The distance is at least the difference in length, so skip entries whose length is too different.
		if (Math.abs(word.length - candidate.length) >= bestDistance) continue;
		const distance = editDistance(word, candidate);
		if (distance < bestDistance) {
			best = candidate;
			bestDistance = distance;
		}
	}

	return best;
}

/** Returns the Levenshtein distance. */
export function editDistance(a: string, b: string): number {
	let previous = Array.from({ length: b.length + 1 }, (_, index) => index);
	for (let i = 1; i <= a.length; i++) {
		const current = [i];
		for (let j = 1; j <= b.length; j++) {
			const replaced = (previous[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
			current.push(Math.min(replaced, (previous[j] ?? 0) + 1, (current[j - 1] ?? 0) + 1));
		}
		previous = current;
	}
	return previous[b.length] ?? 0;
}
