import { type GoValue, goFunc, ValueLimitError, walkable } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";
import { parseJson, toJson } from "../json.ts";
import { mergeInto } from "../nesting.ts";
import { asAny, sliceElements, sortedMapEntries, textMap, typeName } from "../values.ts";
import { isEmpty, textValue } from "./convert.ts";

type Dict = Map<string, GoValue>;

/**
 * Returns the value itself if it is a JavaScript `Map`, so that a function can change it in place. Other values are
 * copied into a new `Map`.
 */
function asDict(value: ReadonlyMap<string, GoValue> | undefined): Dict {
	return value instanceof Map ? value : new Map(textMap(value as unknown as GoValue));
}

/** Merges `sources` into `dict`, changing it in place as sprig does. `choose` resolves conflicts. */
function mergeAll(
	dict: Dict,
	sources: readonly GoValue[],
	choose: (existing: GoValue, incoming: GoValue) => GoValue,
): Dict {
	for (const source of sources) mergeInto(dict, textMap(walkable(source)) ?? new Map(), choose);
	return dict;
}

const merge = goFunc("func(map[string]any, ...map[string]any) any", (dict: Dict, ...sources: GoValue[]) =>
	mergeAll(asDict(dict), sources, (existing, incoming) => (isEmpty(existing) ? incoming : existing)),
);

const mergeOverwrite = goFunc("func(map[string]any, ...map[string]any) any", (dict: Dict, ...sources: GoValue[]) =>
	mergeAll(asDict(dict), sources, (existing, incoming) => (isEmpty(incoming) ? existing : incoming)),
);

const deepCopyFunction = goFunc("func(any) any", (value: GoValue) => deepCopy(walkable(value)));
const mustFromJson = goFunc("func(string) (any, error)", (text: string) => parseJson(text));
const fromJson = goFunc("func(string) any", (text: string) => {
	try {
		return parseJson(text);
	} catch (error) {
		if (error instanceof ValueLimitError) throw error;
		return null;
	}
});

/**
 * Returns a JSON encoder that returns an empty string for values that JSON cannot represent, as sprig's variants
 * without `must` do.
 */
const lenientJson = (style: Parameters<typeof toJson>[1]) =>
	goFunc("func(any) string", (value: GoValue) => {
		try {
			return toJson(value, style);
		} catch (error) {
			if (error instanceof ValueLimitError) throw error;
			return "";
		}
	});

const strictJson = (style: Parameters<typeof toJson>[1]) =>
	goFunc("func(any) (string, error)", (value: GoValue) => toJson(value, style));

/** Functions for dicts. As in sprig, `set`, `unset` and the merge functions change their first argument. */
export const sprigDictFunctions: FunctionFamily = {
	dict: goFunc("func(...any) map[string]any", (...pairs: GoValue[]) => {
		const dict: Dict = new Map();
		for (let at = 0; at < pairs.length; at += 2) {
			dict.set(textValue(pairs[at]), at + 1 < pairs.length ? asAny(pairs[at + 1]) : "");
		}
		return dict;
	}),

	get: goFunc("func(map[string]any, string) any", (dict: Dict, key: string) => asDict(dict).get(key) ?? ""),
	set: goFunc("func(map[string]any, string, any) map[string]any", (dict: Dict, key: string, value: GoValue) =>
		asDict(dict).set(key, value),
	),

	unset: goFunc("func(map[string]any, string) map[string]any", (dict: Dict, key: string) => {
		asDict(dict).delete(key);
		return asDict(dict);
	}),

	hasKey: goFunc("func(map[string]any, string) bool", (dict: Dict, key: string) => asDict(dict).has(key)),
	keys: goFunc("func(...map[string]any) []string", (...dicts: Dict[]) =>
		([] as string[]).concat(...dicts.map((dict) => [...asDict(dict).keys()])),
	),
	values: goFunc("func(map[string]any) []any", (dict: Dict) => [...asDict(dict).values()]),
	pluck: goFunc("func(string, ...map[string]any) []any", (key: string, ...dicts: Dict[]) =>
		dicts.filter((dict) => asDict(dict).has(key)).map((dict) => asAny(asDict(dict).get(key))),
	),

	pick: goFunc("func(map[string]any, ...string) map[string]any", (dict: Dict, ...keys: string[]) => {
		const all = asDict(dict);
		return new Map(keys.filter((key) => all.has(key)).map((key) => [key, all.get(key)]));
	}),
	omit: goFunc("func(map[string]any, ...string) map[string]any", (dict: Dict, ...keys: string[]) => {
		const kept = new Map(asDict(dict));
		for (const key of keys) kept.delete(key);
		return kept;
	}),

	// Follows a path of keys through nested dicts. The arguments are `KEY... DEFAULT DICT`.
	dig: goFunc("func(...any) (any, error)", (...path: GoValue[]) => {
		if (path.length < 3) throw new Error("dig needs at least three arguments");

		let level: GoValue = path.at(-1);
		for (const key of path.slice(0, -2)) {
			const dict = textMap(level);
			if (dict === undefined) throw new Error(`dig: ${typeName(level)} is not a map`);
			if (!dict.has(textValue(key))) return path.at(-2);
			level = dict.get(textValue(key));
		}
		return asAny(level);
	}),

	merge,
	mustMerge: merge,
	mergeOverwrite,
	mustMergeOverwrite: mergeOverwrite,
	deepCopy: deepCopyFunction,
	mustDeepCopy: deepCopyFunction,

	fromJson,
	mustFromJson,
	toJson: lenientJson({}),
	mustToJson: strictJson({}),
	toPrettyJson: lenientJson({ indent: "  " }),
	mustToPrettyJson: strictJson({ indent: "  " }),
	toRawJson: strictJson({ html: false }),
	mustToRawJson: strictJson({ html: false }),

	typeOf: goFunc("func(any) string", typeName),
	typeIs: goFunc("func(string, any) bool", (name: string, value: GoValue) => typeName(value) === name),
	typeIsLike: goFunc("func(string, any) bool", (name: string, value: GoValue) =>
		[name, `*${name}`].includes(typeName(value)),
	),
};

/**
 * Recursively copies `map[string]any` and `[]any`. Maps and lists of other types need no copy, because a template
 * cannot change them.
 */
function deepCopy(value: GoValue): GoValue {
	const type = typeName(value);
	if (type === "map[string]interface {}")
		return new Map((sortedMapEntries(value) ?? []).map(([key, item]) => [String(key), deepCopy(item)]));
	return type === "[]interface {}" ? (sliceElements(value) ?? []).map(deepCopy) : value;
}
