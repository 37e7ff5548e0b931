import { textOfBytes } from "../gotmpl/index.ts";
import { changeExcerpt } from "./diff.ts";
import type { PreparedFile } from "./write-file.ts";

/** The maximum number of diff lines per file. */
const linesMax = 100;
/** The maximum total length of all diffs. */
const lengthMax = 16_000;

type WrittenFile = Pick<PreparedFile, "destination" | "previous" | "worldReadable">;

/**
 * Returns a function that describes the changes to files, for display in the web UI. Files that are not world-readable
 * are omitted, because they may contain secrets. The diff is computed on the first call.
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
				const before = previous === undefined ? undefined : textOfBytes(previous);
				const after = texts.find((file) => file.destination === destination)?.text ?? "";
				// The text is unchanged if only the file's owner has changed.
				return before === after ? [] : [changeExcerpt(destination, before, after, linesMax)];
			})
			.join("\n")
			.slice(0, lengthMax);
		return description;
	};
}
