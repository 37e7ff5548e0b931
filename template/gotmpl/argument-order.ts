/** Finds calls with swapped arguments, which would give a useless result. Both languages use these rules. */
import { Advice } from "./error.ts";
import { type GoFunction, type GoValue, typeOf } from "./values.ts";

/** The functions that work on their last argument, each with the number of its parameters. */
const subjectLast: ReadonlyMap<string, number> = new Map([
	...["replaceAll", "regexReplaceAll", "splitToMap", "sprig_replace"].map((name) => [name, 3] as const),
	...["split", "trim", "trimPrefix", "trimSuffix"].map((name) => [name, 2] as const),
	...["split", "splitList", "trimAll", "trimPrefix", "trimSuffix"].map((name) => [`sprig_${name}`, 2] as const),
	...["containsAll", "containsAny", "containsNone", "containsNotAll"].map((name) => [name, 2] as const),
]);

/**
 * Returns the mistake of a call that has data first and only literals after it. `literals` has the text of each
 * argument that is a string literal, and undefined for any other.
 */
export function findSwappedArguments(name: string, literals: readonly (string | undefined)[]): string | undefined {
	if (subjectLast.get(name) !== literals.length) return undefined;
	// A literal of several words can be the text itself, as in `split $separator "a,b"`.
	if (literals.lastIndexOf(undefined) !== 0 || /[\p{L}\d][^\p{L}\d]+[\p{L}\d]/u.test(literals.at(-1) ?? ""))
		return undefined;

	const given = literals.slice(1).map((text) => JSON.stringify(text));
	return name.startsWith("contains")
		? `${name} takes the list to search last; for one value, write contains ${given[0]} LIST`
		: `${name} takes the text last; write ${name} ${given.join(" ")} TEXT`;
}

/** Makes `contains` and `in` fail if they seek a list in a string, where it can never be. */
export function rejectSwappedSearches(functions: Map<string, GoFunction>): void {
	for (const [name, soughtAt, usage] of [
		["contains", 0, "contains VALUE LIST"],
		["in", 1, "in LIST VALUE"],
	] as const) {
		const original = functions.get(name);
		if (original === undefined) continue;

		const search = original.raw as (...values: GoValue[]) => unknown;
		const raw = (...values: GoValue[]) => {
			if (typeOf(values[soughtAt])?.kind === "slice" && typeOf(values[1 - soughtAt])?.kind === "string")
				throw new Error("a string cannot contain a list", { cause: new Advice(`swap the arguments: ${usage}`) });
			return search(...values);
		};
		functions.set(name, { ...original, raw });
	}
}
