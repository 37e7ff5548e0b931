import type { KeyPairRecord } from "../dependencies/index.ts";
import { type GoValue, goFunc, walkable } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { recordTypes } from "./record-types.ts";
import { numberValue, sortedMapEntries, stringValue, textMap, typeName } from "./values.ts";

/** Functions that turn flat maps into nested ones, and merge nested ones. */
export const nestingFunctions: FunctionFamily = {
	explode: goFunc(
		"func([]*dependency.KeyPair) (map[string]any, error)",
		(pairs: readonly KeyPairRecord[]) =>
			nestByPath(
				"explode",
				(pairs ?? []).map(({ Key, Value }) => [Key, Value]),
			),
		recordTypes,
	),
	explodeMap: goFunc("func(map[string]any) (map[string]any, error)", (map: ReadonlyMap<string, GoValue>) =>
		nestByPath(
			"explodeMap",
			(sortedMapEntries(map ?? new Map()) ?? []).map(([key, value]) => [String(key), value]),
		),
	),
	mergeMap: goFunc(
		"func(map[string]any, map[string]any) (map[string]any, error)",
		(destination: ReadonlyMap<string, GoValue>, source: ReadonlyMap<string, GoValue>) =>
			mergeMaps(asMap(destination), asMap(walkable(source)), (existing) => existing),
	),
	mergeMapWithOverride: goFunc(
		"func(map[string]any, map[string]any) (map[string]any, error)",
		(destination: ReadonlyMap<string, GoValue>, source: ReadonlyMap<string, GoValue>) =>
			mergeMaps(asMap(destination), asMap(walkable(source)), (_existing, incoming) => incoming),
	),
};

function asMap(value: GoValue): ReadonlyMap<string, GoValue> {
	return textMap(value) ?? new Map();
}

/** Builds nested maps from paths such as `a/b/c`. `name` is the template function's name, for the error message. */
function nestByPath(name: string, pairs: readonly (readonly [string, GoValue])[]): Map<string, GoValue> {
	const root = new Map<string, GoValue>();
	for (const [path, value] of pairs) {
		const parts = path.match(/[^/]+/g) ?? [];
		const last = parts.pop();
		if (last === undefined) continue;

		let level = root;
		for (const part of parts) {
			const existing = level.get(part);
			const next = existing ?? new Map<string, GoValue>();
			if (!(next instanceof Map)) {
				throw new Error(`${name}: not a map: "${path}": "${part}" already has value ${quote(next)}`);
			}
			if (next !== existing) level.set(part, next);
			level = next;
		}
		level.set(last, value);
	}
	return root;
}

/** Formats a value like Go's `%q`. */
function quote(value: GoValue): string {
	const text = stringValue(value);
	if (text !== undefined) return JSON.stringify(text);
	return `%!q(${typeName(value)}=${numberValue(value) ?? String(value)})`;
}

type Choose = (existing: GoValue, incoming: GoValue) => GoValue;

function mergeMaps(
	destination: ReadonlyMap<string, GoValue>,
	source: ReadonlyMap<string, GoValue>,
	choose: Choose,
): Map<string, GoValue> {
	return mergeInto(new Map(destination), source, choose);
}

/**
 * Merges `source` into `destination` recursively, and returns `destination`. Inner maps are replaced, not changed. If
 * both have a key whose values are not both maps, `choose` returns the value to keep.
 */
export function mergeInto(
	destination: Map<string, GoValue>,
	source: ReadonlyMap<string, GoValue>,
	choose: Choose,
): Map<string, GoValue> {
	for (const [key, value] of source) {
		if (!destination.has(key)) {
			destination.set(key, value);
			continue;
		}

		const existing = destination.get(key);
		const existingMap = textMap(existing);
		const incomingMap = textMap(value);
		const areBothMaps = existingMap !== undefined && incomingMap !== undefined;
		destination.set(key, areBothMaps ? mergeMaps(existingMap, incomingMap, choose) : choose(existing, value));
	}
	return destination;
}
