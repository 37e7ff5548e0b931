/**
 * Returns the name of a rotated log file, such as `disco-1690000000000000000.log`. The number is the time in
 * nanoseconds.
 */
export function oldFileName(stem: string, ending: string, nowMs: number, count: number): string {
	return `${stem}-${nowMs}${String(count).padStart(6, "0")}${ending}`;
}

/** Filters the names in a directory down to those made by `rotatedFileName`, oldest first. */
export function oldFileNames(names: readonly string[], stem: string, ending: string): readonly string[] {
	return names
		.filter((name) => name.startsWith(`${stem}-`) && name.endsWith(ending))
		.filter((name) => /^\d{19}$/.test(name.slice(stem.length + 1, -ending.length)))
		.toSorted();
}
