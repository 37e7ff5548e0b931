import { type GoValue, goFunc, goMethod, rawOf, structType } from "../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";
import { sortedMapEntries, typeName } from "./values.ts";

/**
 * The key-value store behind `scratch`, which lasts for one execution of a template. Templates call the methods of
 * `scratchType`, which receive the store as their first argument.
 */
type Store = Map<string, GoValue>;

const scratchType = structType(
	"scratch.Scratch",
	{},
	{
		Key: goMethod("func(string) bool", (store: Store, key: string) => store.has(key)),
		Get: goMethod("func(string) any", (store: Store, key: string) => store.get(key) ?? null),
		Set: goMethod("func(string, any) string", (store: Store, key: string, value: GoValue) => {
			store.set(key, value);
			return "";
		}),
		SetX: goMethod("func(string, any) string", (store: Store, key: string, value: GoValue) => {
			if (!store.has(key)) store.set(key, value);
			return "";
		}),
		MapSet: goMethod("func(string, string, any) (string, error)", mapSet),
		MapSetX: goMethod(
			"func(string, string, any) (string, error)",
			(store: Store, key: string, mapKey: string, value: GoValue) =>
				innerMap(store, key)?.has(mapKey) === true ? "" : mapSet(store, key, mapKey, value),
		),
		MapValues: goMethod("func(string) ([]any, error)", mapValues),
	},
);

/** Returns the `scratch` function, which gives templates access to the store. */
export function scratchFunctions(context: FunctionContext): FunctionFamily {
	return {
		scratch: goFunc("func() *scratch.Scratch", () => context.scratch(), { "scratch.Scratch": scratchType }),
	};
}

/**
 * Sets `mapKey` in the map that is stored under `key`, and creates the map if it is missing. Throws if the stored value
 * is not a map. As in consul-template, the map changes in place, so an earlier result of `Get` has the new entry too.
 */
export function mapSet(store: Store, key: string, mapKey: string, value: GoValue): string {
	const map = innerMap(store, key) ?? new Map<string, GoValue>();
	store.set(key, map.set(mapKey, value));
	return "";
}

/** Returns the values of the map that is stored under `key`, in the order of its keys. */
export function mapValues(store: Store, key: string): GoValue[] {
	return (sortedMapEntries(innerMap(store, key)) ?? []).map((entry) => entry[1]);
}

function innerMap(store: Store, key: string): Map<string, GoValue> | undefined {
	const value = store.get(key);
	const raw = rawOf(value);
	if (value === undefined || (raw instanceof Map && typeName(value) === "map[string]interface {}"))
		return raw as Map<string, GoValue> | undefined;
	throw new Error(`"${key}" is not a map`);
}
