import type { TxnKvOperation } from "../../../../client/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { routeKeys } from "../../../../lib/routes/index.ts";
import { formatOptionSet } from "../../../../template/balancer/index.ts";
import type { Provider } from "./middlewares.ts";
import type { Plan } from "./plan.ts";

/** The KV flags that mark a key as last written by an import, for each provider. */
const importFlags: Readonly<Record<Provider, number>> = { file: 0x7472_6601, docker: 0x7472_6602 };

export interface StoredKey {
	readonly text: string;
	readonly flags: number;
	readonly index: number;
}

export interface KeyChanges {
	/** Check-and-set operations, each of which fails if its key has changed since it was read. */
	readonly operations: readonly TxnKvOperation[];
	/** The keys that the user wrote by hand to replace something that cannot be translated. */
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

	const writeUnlessForeign = (key: string, value: string, provider: Provider, isUnusable: boolean) => {
		const previous = stored.get(key);
		if (mayReplace || previous === undefined || previous.text === value || previous.flags === importFlags[provider])
			write(key, value, importFlags[provider]);
		else if (isUnusable && previous.flags === 0) kept.add(key);
		else conflicts.push(key);
	};

	// Write the default set first, so that routes fail closed while a split import is incomplete.
	const defaultKey = `${routeKeys.options}default`;
	if (plan.defaults.length > 0) write(defaultKey, withSets(stored.get(defaultKey)?.text ?? "", plan.defaults), 0);

	for (const [name, { text, provider }] of plan.users)
		writeUnlessForeign(routeKeys.users + name, text, provider, text === "");
	for (const [name, { options, provider, isAssumed }] of plan.sets) {
		const key = routeKeys.options + name;
		if (!(isAssumed && stored.has(key)))
			writeUnlessForeign(key, formatOptionSet(new Map(Object.entries(options))), provider, "problem" in options);
	}

	if (conflicts.length === 0) return { operations, kept };
	throw new DiscoError(
		"IMPORT_CONFLICT",
		`nothing was imported, because these keys have values from another source: ${conflicts.join(", ")}; rename the middlewares, or add -replace`,
	);
}

/** Adds names to the `use` line of an option set, and keeps its other lines. */
function withSets(text: string, names: readonly string[]): string {
	const line = /^[ \t]*use[ \t]*=(.*)$/im;
	const previous = line.exec(text)?.[1];
	const use = `use=${[...new Set([...(previous?.match(/[^\s,]+/g) ?? []), ...names])].join(",")}`;
	return previous === undefined ? `${text.trimEnd()}\n${use}\n`.trimStart() : text.replace(line, () => use);
}
