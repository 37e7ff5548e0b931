import { splitLines } from "../../../components/changed-lines.ts";
import { diffLists } from "../../../components/compare.ts";

/**
 * Merges the whole lines that two people have changed in the text `base`, so that each line of the result is one that
 * somebody has typed. Returns undefined if they have changed the same or neighbouring lines in different ways.
 */
export function merge(base: string, mine: string, theirs: string): string | undefined {
	const lines = splitLines(base);
	const changes = [mine, theirs]
		.map(splitLines)
		.flatMap((changed) =>
			diffLists(lines, changed).map((hunk) => ({ ...hunk, text: changed.slice(hunk.newFrom, hunk.newTo).join("") })),
		)
		.sort((a, b) => a.from - b.from);

	let merged = "";
	let last: (typeof changes)[number] | undefined;
	for (const change of changes) {
		// A change that both have made applies once.
		if (last?.from === change.from && last.to === change.to && last.text === change.text) continue;
		if (last !== undefined && change.from <= last.to) return undefined;

		merged += lines.slice(last?.to, change.from).join("") + change.text;
		last = change;
	}
	return merged + lines.slice(last?.to).join("");
}
