/** Formats names for a sentence. */

/** Returns `a, b and c`. */
export function listAll(names: readonly string[]): string {
	return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

/** Returns `a, b and c`, or `a, b and 2 others` if there are more than `max` names. It never says "1 others". */
export function listWithOthers(names: readonly string[], max: number): string {
	return listAll(names.length > max ? [...names.slice(0, max - 1), `${names.length - max + 1} others`] : names);
}

/** Returns `a, b, c`, or `a, b, c and 1 more` if there are more than `max` names. */
export function listWithMore(names: readonly string[], max: number): string {
	return names.slice(0, max).join(", ") + (names.length > max ? ` and ${names.length - max} more` : "");
}
