import { bytesToText } from "../gotmpl/index.ts";
import { changeExcerpt } from "./diff.ts";
import type { PreparedFile } from "./write-file.ts";

/** The maximum number of diff lines per file. */
const linesMax = 100;
/** The maximum total length of all diffs. */
const lengthMax = 16_000;

type WrittenFile = Pick<PreparedFile, "destination" | "previous" | "worldReadable">;

/**
 * Returns a function that returns the diffs of the changed files, for display in the web UI. Files that are not
 * world-readable are omitted, because they may contain secrets. The diffs are computed on the first call and then
 * cached.
 */
export function publicChange(
	changed: readonly WrittenFile[],
	texts: readonly { readonly destination: string; readonly text: string }[],
): () => string {
	let description: string | undefined;

	return () => {
		description ??= changed
			.filter(({ worldReadable }) => worldReadable)
			.flatMap(({ destination, previous }) => {
				const before = previous === undefined ? undefined : bytesToText(previous);
				const after = texts.find((file) => file.destination === destination)?.text ?? "";
				// A file can be listed as changed with the same text, if only its owner or mode has changed.
				return before === after ? [] : [changeExcerpt(destination, before, after, linesMax)];
			})
			.join("\n")
			.slice(0, lengthMax);
		return description;
	};
}
