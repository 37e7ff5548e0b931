import { formatOptionSet } from "../../../../balancer/index.ts";
import type { TxnKvOperation } from "../../../../client/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { routeKeys } from "../../../../protocol/routes/index.ts";
import type { Provider } from "./middlewares.ts";
import type { Plan } from "./plan.ts";

/**
 * The values of a key's KV `Flags` field that mark it as last written by an import, for each provider. A key that a
 * user wrote has flags 0. The first three bytes are "trf" in ASCII.
 */
const importFlags: Readonly<Record<Provider, number>> = { file: 0x7472_6601, docker: 0x7472_6602 };

export interface StoredKey {
	readonly text: string;
	readonly flags: number;
	/** The key's ModifyIndex. */
	readonly index: number;
}

export interface KeyChanges {
	/** Check-and-set operations, each of which fails if its key has changed since it was read. */
	readonly operations: readonly TxnKvOperation[];
	/**
	 * The keys that are left unchanged, because the user wrote them by hand to replace something that cannot be
	 * translated.
	 */
	readonly kept: ReadonlySet<string>;
}

/**
 * Compares a plan with the stored keys. Throws `IMPORT_CONFLICT` if it would overwrite a key that no import wrote,
 * unless `mayReplace` is set.
 */
export function planKeyChanges(plan: Plan, stored: ReadonlyMap<string, StoredKey>, mayReplace: boolean): KeyChanges {
	const operations: TxnKvOperation[] = [];
	const kept = new Set<string>();
	const conflicts: string[] = [];

	const write = (key: string, value: string, flags: number) => {
		const previous = stored.get(key);
		if (previous?.text !== value) operations.push({ verb: "cas", key, value, flags, index: previous?.index ?? 0 });
	};

	// Writes a key unless its current value came from another source. `isUnusable` means that the translation failed; a
	// value that the user wrote by hand is then kept instead of being reported as a conflict.
	const writeUnlessForeign = (key: string, value: string, provider: Provider, isUnusable: boolean) => {
		const previous = stored.get(key);
		const isFromSameSource = previous?.flags === importFlags[provider];
		if (mayReplace || previous === undefined || previous.text === value || isFromSameSource)
			write(key, value, importFlags[provider]);
		else if (isUnusable && previous.flags === 0) kept.add(key);
		else conflicts.push(key);
	};

	// Write the default set first. If an import with -split stops halfway, the default set then refers to sets that do
	// not exist yet, which disables the routes instead of leaving them unprotected.
	const defaultKey = `${routeKeys.options}default`;
	if (plan.defaults.length > 0) write(defaultKey, withSets(stored.get(defaultKey)?.text ?? "", plan.defaults), 0);

	for (const [name, { text, provider }] of plan.users) {
		const isUnusable = text === "";
		writeUnlessForeign(routeKeys.users + name, text, provider, isUnusable);
	}

	for (const [name, { options, provider, isAssumed }] of plan.sets) {
		const key = routeKeys.options + name;
		if (isAssumed && stored.has(key)) continue;

		const isUnusable = "problem" in options;
		writeUnlessForeign(key, formatOptionSet(new Map(Object.entries(options))), provider, isUnusable);
	}

	if (conflicts.length === 0) return { operations, kept };
	throw new DiscoError(
		"IMPORT_CONFLICT",
		`nothing was imported, because these keys have values from another source: ${conflicts.join(", ")}; rename the middlewares, or add -replace`,
	);
}

/** Adds names to the `use` line of an option set, and keeps its other lines. */
function withSets(text: string, names: readonly string[]): string {
	const useLinePattern = /^[ \t]*use[ \t]*=(.*)$/im;
	const previousValue = useLinePattern.exec(text)?.[1];
	const previousNames = previousValue?.match(/[^\s,]+/g) ?? [];
	const useLine = `use=${[...new Set([...previousNames, ...names])].join(",")}`;

	if (previousValue === undefined) return `${text.trimEnd()}\n${useLine}\n`.trimStart();
	return text.replace(useLinePattern, () => useLine);
}
