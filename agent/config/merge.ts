import type { Fragment } from "./keys.ts";

/**
 * Merges two fragments by Consul's rules. Scalars in `override` replace those in `base`, lists are appended, and maps
 * and blocks are merged key by key.
 */
export function mergeFragments(base: Fragment, override: Fragment): Fragment {
	return mergeValues(base, override) as Fragment;
}

function mergeValues(base: unknown, override: unknown): unknown {
	if (Array.isArray(base) && Array.isArray(override)) return [...(base as unknown[]), ...(override as unknown[])];
	if (!isRecord(base) || !isRecord(override)) return override;

	const merged: Record<string, unknown> = { ...base };
	for (const [key, value] of Object.entries(override)) {
		merged[key] = Object.hasOwn(base, key) ? mergeValues(base[key], value) : value;
	}
	return merged;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}
