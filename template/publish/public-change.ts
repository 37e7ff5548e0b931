import { textOfBytes } from "../gotmpl/index.ts";
import { changeExcerpt } from "./diff.ts";
import type { PreparedFile } from "./write-file.ts";

/** Maximum number of lines of a file's change. */
const linesMax = 100;
/** Maximum length of all changes together. */
const lengthMax = 16_000;

type WrittenFile = Pick<PreparedFile, "destination" | "previous" | "worldReadable">;

/**
 * Returns a function that describes the changes of files, for people who may see them in the web UI. It leaves out files that not everyone on
 * this machine can read, because they may contain secrets. The changes are compared when they are first asked for.
 */
export function publicChange(
	changed: readonly WrittenFile[],
	texts: readonly { readonly destination: string; readonly text: string }[],
): () => string {
	let shown: string | undefined;
	return () => {
		shown ??= changed
			.filter(({ worldReadable }) => worldReadable)
			.flatMap(({ destination, previous }) => {
				const before = previous === undefined ? undefined : textOfBytes(previous);
				const after = texts.find((file) => file.destination === destination)?.text ?? "";
				// A file may have got only another owner.
				return before === after ? [] : [changeExcerpt(destination, before, after, linesMax)];
			})
			.join("\n")
			.slice(0, lengthMax);
		return shown;
	};
}
