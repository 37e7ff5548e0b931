import type { Fail } from "./error.ts";
import type { YamlRules, YamlScalar } from "./scalar.ts";
import type { YamlMap, YamlValue } from "./types.ts";

/** The key that merges in the entries of other maps. */
export const mergeKey = "<<";

/** A map key as written in the source. */
export interface Key {
	readonly value: YamlValue;
	/** The text of a scalar key, or undefined if the key is an alias, a list or a map. */
	readonly text: string | undefined;
	/** Whether the key is `mergeKey` without quotes. */
	readonly isMerge: boolean;
	/** The key's position in the text. */
	readonly at: number;
}

/**
 * Collects the entries of a map. The rules select the version of Go's yaml library to imitate. With `v3`, duplicate
 * keys are errors, and the map's own entries always win over merged ones. Otherwise later entries overwrite earlier
 * ones.
 */
export class MapEntries {
	readonly #rules: YamlRules;
	readonly #fail: Fail;
	readonly #entries = new Map<YamlScalar, YamlValue>();
	/**
	 * The source text of the keys that are not in `#entries` under that text, such as numbers. It is needed to detect
	 * duplicates, because `1` and `"1"` count as the same key.
	 */
	#nonStringKeyTexts: Set<string> | undefined;
	/**
	 * With the `v3` rules, the maps to merge in. Their entries are added last, and only for keys that the map does not
	 * have yet.
	 */
	#merged: YamlMap[] | undefined;

	constructor(rules: YamlRules, fail: Fail) {
		this.#rules = rules;
		this.#fail = fail;
	}

	/** Adds an entry. `isAlias` says whether the value was written as an alias. */
	add(key: Key, value: YamlValue, isAlias: boolean): void {
		if (this.#rules === "v3") this.#rejectDuplicate(key);
		if (key.isMerge) this.#merge(value, isAlias, key.at);
		else if (typeof key.value === "object" && key.value !== null)
			this.#fail(key.at, "invalid map key: a key cannot be a list or a map");
		else this.#entries.set(key.value as YamlScalar, value);
	}

	finish(): YamlMap {
		for (const map of this.#merged ?? []) {
			for (const [key, value] of map) if (!this.#entries.has(key)) this.#entries.set(key, value);
		}
		return this.#entries;
	}

	#merge(value: YamlValue, isAlias: boolean, at: number): void {
		// The value is one map or a list of maps, in which earlier maps win. An alias of a list is not accepted.
		const maps = Array.isArray(value) && !isAlias ? (value as readonly YamlValue[]) : [value];
		if (!maps.every((map) => map instanceof Map))
			this.#fail(at, "map merge requires map or sequence of maps as the value");

		const found = maps as readonly YamlMap[];
		if (this.#rules === "v3") this.#merged = [...(this.#merged ?? []), ...found];
		else for (const map of found.toReversed()) for (const [key, item] of map) this.#entries.set(key, item);
	}

	#rejectDuplicate({ text, value, isMerge, at }: Key): void {
		if (text === undefined) return;
		const isKnown = this.#entries.has(text) || this.#nonStringKeyTexts?.has(text) === true;
		if (isKnown) this.#fail(at, `mapping key ${JSON.stringify(text)} already defined`);

		if (!isMerge && value === text) return;
		this.#nonStringKeyTexts ??= new Set();
		this.#nonStringKeyTexts.add(text);
	}
}
