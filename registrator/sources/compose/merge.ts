import { parseTaggedKey } from "./merge-tags.ts";

/** A YAML map, such as the definition of a service. */
export type Fields = Readonly<Record<string, unknown>>;

/** Service fields that are either a map or a list of `KEY=value`. Merging turns them into a list of strings. */
const pairFields = new Set(["annotations", "environment", "labels", "sysctls"]);
/** Fields that are a single string or a list. */
const listFields = new Set(["dns", "dns_opt", "dns_search", "env_file", "label_file", "tmpfs"]);
/** Fields that a later file completely replaces. */
const replacedFields = new Set(["command", "entrypoint"]);

/**
 * Merges `overrides` into a service by Compose's rules. The overrides come from a later file, or from a service that
 * extends this one. Maps and lists are combined, and an element replaces an earlier one with the same key or value. All
 * other fields are replaced.
 */
export function mergeService(base: Fields, overrides: Fields): Fields {
	const merged: Record<string, unknown> = { ...base };

	for (const [key, value] of Object.entries(overrides)) {
		const { name, tag } = parseTaggedKey(key);
		// The tags `!reset` and `!override` both discard the earlier value.
		const before = tag === undefined ? base[name] : undefined;

		if (tag === "reset") delete merged[name];
		else merged[name] = mergeField(name, before, value);
	}

	return merged;
}

/** Merges two values of one service field. The field's name determines the rule. */
function mergeField(name: string, before: unknown, after: unknown): unknown {
	if (pairFields.has(name) && typeof after === "object") return mergePairs(before, after);
	if (before === undefined || before === null || replacedFields.has(name)) return after;
	if (after === null || after === undefined) return before;

	if (listFields.has(name)) return distinct([...toList(before), ...toList(after)]);
	if (name === "networks") return mergeMaps(networkMap(before), networkMap(after));
	return mergeValues(before, after);
}

/**
 * Converts a map or a list to a list of `KEY=value`. A key without a value becomes `KEY`. A nested map is invalid, and
 * is returned unchanged so that the caller can report it.
 */
export function toPairStrings(value: unknown): unknown[] {
	if (!isMap(value)) return toList(value);
	return Object.entries(value).map(([key, entry]) => {
		if (entry === null) return key;
		return isMap(entry) ? entry : `${key}=${formatScalar(entry)}`;
	});
}

/**
 * Formats a value as text. Compose is written in Go, which formats very small numbers like `1e-05`, so this does the
 * same.
 */
function formatScalar(value: unknown): string {
	if (typeof value !== "number" || value === 0 || Math.abs(value) >= 1e-4) return String(value);
	return value.toExponential().replace(/e-(\d)$/, "e-0$1");
}

export function isMap(value: unknown): value is Fields {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function toList(value: unknown): unknown[] {
	if (value === undefined || value === null) return [];
	return Array.isArray(value) ? value : [value];
}

function mergeValues(before: unknown, after: unknown): unknown {
	if (Array.isArray(before) && Array.isArray(after)) return distinct([...before, ...after]);
	return isMap(before) && isMap(after) ? mergeMaps(before, after) : after;
}

function mergeMaps(before: Fields, after: Fields): Fields {
	const merged = new Map(Object.entries(before));
	for (const [key, value] of Object.entries(after)) {
		const { name, tag } = parseTaggedKey(key);
		const known = merged.get(name);
		if (tag === "reset") merged.delete(name);
		else if (tag === "override" || known === undefined || known === null) merged.set(name, value);
		else if (value !== null) merged.set(name, mergeValues(known, value));
	}
	return Object.fromEntries(merged);
}

/** Combines two sets of pairs. A later value replaces the earlier one and keeps its position. */
function mergePairs(before: unknown, after: unknown): unknown[] {
	const merged = new Map<unknown, unknown>();
	for (const pair of [...toPairStrings(before), ...toPairStrings(after)]) {
		const [key = ""] = typeof pair === "string" ? pair.split("=", 1) : [];
		const { name, tag } = parseTaggedKey(key);
		if (typeof pair !== "string") merged.set(pair, pair);
		else if (tag === "reset") merged.delete(name);
		else merged.set(name, `${name}${pair.slice(key.length)}`);
	}
	return [...merged.values()];
}

/** Converts the list form of `networks` to the map form. */
function networkMap(value: unknown): Fields {
	return isMap(value) ? value : Object.fromEntries(toList(value).map((name) => [String(name), null]));
}

/** Removes duplicates and keeps the first of each. */
function distinct(elements: readonly unknown[]): unknown[] {
	return [...new Set(elements)];
}
