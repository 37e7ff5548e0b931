import type { Fragment } from "./keys.ts";

/**
 * Merges two fragments by Consul's rules. Scalars in `override` replace those in `base`, lists are appended, and maps
 * and blocks are merged key by key.
 */
export function mergeFragments(below: Fragment, above: Fragment): Fragment {
	return mergeValues(below, above) as Fragment;
}

function mergeValues(below: unknown, above: unknown): unknown {
	if (Array.isArray(below) && Array.isArray(above)) return [...(below as unknown[]), ...(above as unknown[])];
	if (!isRecord(below) || !isRecord(above)) return above;

	const merged: Record<string, unknown> = { ...below };
	for (const [key, value] of Object.entries(above)) {
		merged[key] = Object.hasOwn(below, key) ? mergeValues(below[key], value) : value;
	}
	return merged;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}
