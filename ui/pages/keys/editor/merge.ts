import { diffLists, type Hunk } from "../../../components/compare.ts";

/** Splits a text into words, numbers and individual other characters, so that changes within one line can be merged. */
function splitPieces(text: string): readonly string[] {
	return text.match(/[\p{L}\p{N}_]+|./gsu) ?? [];
}

/**
 * Performs a three-way merge of the changes that two people made to the text `base`. Returns undefined if they changed
 * the same part, or adjacent parts, in different ways.
 */
export function merge(base: string, mine: string, theirs: string): string | undefined {
	const pieces = splitPieces(base);
	const myPieces = splitPieces(mine);
	const theirPieces = splitPieces(theirs);

	const changes = [
		...diffLists(pieces, myPieces).map((hunk) => ({ ...hunk, text: insertedText(myPieces, hunk) })),
		...diffLists(pieces, theirPieces).map((hunk) => ({ ...hunk, text: insertedText(theirPieces, hunk) })),
	].toSorted((a, b) => a.from - b.from || a.to - b.to);

	const merged: string[] = [];
	let position = 0;
	let last: (typeof changes)[number] | undefined;
	for (const change of changes) {
		const { from, to, text } = change;
		// If both people made the same change, apply it only once.
		const isDuplicate = last !== undefined && last.from === from && last.to === to && last.text === text;
		if (isDuplicate) continue;
		if (last !== undefined && from <= last.to) return undefined;

		merged.push(...pieces.slice(position, from), text);
		position = to;
		last = change;
	}

	return [...merged, ...pieces.slice(position)].join("");
}

function insertedText(pieces: readonly string[], { newFrom, newTo }: Hunk): string {
	return pieces.slice(newFrom, newTo).join("");
}
