import { diffArrays } from "diff/lib/diff/array.js";

/**
 * One difference between two lists: the items `from` to `to` of the old list are replaced by the items `newFrom` to
 * `newTo` of the new one. Both ends `to` and `newTo` are exclusive.
 */
export interface Hunk {
	readonly from: number;
	readonly to: number;
	readonly newFrom: number;
	readonly newTo: number;
}

/**
 * With more differences than this, everything between the first and the last one counts as changed. This limits time
 * and memory.
 */
const differencesMax = 1_000;

/** Returns the differences between two lists. */
export function diffLists(before: readonly string[], after: readonly string[]): readonly Hunk[] {
	let start = 0;
	let end = before.length;
	let newEnd = after.length;

	// Skip the items that both lists have in common at the start and at the end.
	while (start < end && start < newEnd && before[start] === after[start]) start += 1;
	while (end > start && newEnd > start && before[end - 1] === after[newEnd - 1]) {
		end -= 1;
		newEnd -= 1;
	}
	if (start === end && start === newEnd) return [];

	const changes = diffArrays(before.slice(start, end), after.slice(start, newEnd), { maxEditLength: differencesMax });
	if (changes === undefined) return [{ from: start, to: end, newFrom: start, newTo: newEnd }];

	// Combine consecutive additions and removals into one hunk. `to` and `newTo` are the current positions in the two
	// lists.
	const hunks: Hunk[] = [];
	let to = start;
	let newTo = start;
	let openHunk: Pick<Hunk, "from" | "newFrom"> | undefined;
	for (const { added, removed, count } of changes) {
		if (added || removed) {
			openHunk ??= { from: to, newFrom: newTo };
		} else if (openHunk !== undefined) {
			hunks.push({ ...openHunk, to, newTo });
			openHunk = undefined;
		}
		if (!added) to += count;
		if (!removed) newTo += count;
	}

	if (openHunk !== undefined) hunks.push({ ...openHunk, to, newTo });
	return hunks;
}
