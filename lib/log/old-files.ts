/**
 * Returns the name of a rotated log file, such as `disco-1690000000000000000.log`. The number looks like a time in
 * nanoseconds: it is `nowMs` followed by `count` as six digits, which keeps files from the same millisecond apart.
 */
export function rotatedFileName(stem: string, extension: string, nowMs: number, count: number): string {
	return `${stem}-${nowMs}${String(count).padStart(6, "0")}${extension}`;
}

/** Filters the names in a directory down to those made by `rotatedFileName`, oldest first. */
export function rotatedFileNames(names: readonly string[], stem: string, extension: string): readonly string[] {
	return names
		.filter((name) => name.startsWith(`${stem}-`) && name.endsWith(extension))
		.filter((name) => /^\d{19}$/.test(name.slice(stem.length + 1, -extension.length)))
		.toSorted();
}
