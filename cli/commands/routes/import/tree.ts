/** Helpers for reading parsed Traefik files, whose keys are case-insensitive. */
import { DiscoError } from "../../../../lib/errors.ts";
import { displayName, type Settings } from "../../../../registrator/importers/index.ts";

/** Matches the keys whose mere presence enables a feature, even with an empty map as their value, as in `tls: {}`. */
const featureKeyPattern =
	/(?:^|\.)(?:tls|compress|contenttype|sticky|cookie|http3|docker|swarm|\w+challenge|plugin\..*|encodedcharacters)$/;

export const invalidImport = (text: string) => new DiscoError("IMPORT_INVALID", text);

export function isMap(tree: unknown): tree is Readonly<Record<string, unknown>> {
	return typeof tree === "object" && tree !== null && !Array.isArray(tree) && !(tree instanceof Date);
}

export function mapEntries(tree: unknown): readonly (readonly [key: string, value: unknown])[] {
	return isMap(tree) ? Object.entries(tree) : [];
}

/** Returns the value at a path of lowercase keys. Error: `IMPORT_INVALID`. */
export function valueAtPath(tree: unknown, ...path: readonly string[]): unknown {
	return path.reduce((parent, name) => {
		const [first, second] = mapEntries(parent).filter(([key]) => key.toLowerCase() === name);
		if (second !== undefined) throw duplicateKeyError(name);
		return first?.[1];
	}, tree);
}

/**
 * Flattens a tree into the equivalent labels, with lowercase keys. For example, `{ headers: { frameDeny: true } }`
 * becomes `headers.framedeny=true`. Error: `IMPORT_INVALID`.
 */
export function flattenSettings(tree: unknown): Settings {
	const settings = new Map<string, string>();
	const set = (key: string, value: string) => {
		if (settings.has(key)) throw duplicateKeyError(key);
		settings.set(key, value.trim());
	};

	const add = (key: string, value: unknown): void => {
		const isNested = value === null || isMap(value) || (Array.isArray(value) && value.some(isMap));
		const children = isNested ? Object.entries(value ?? {}) : [];
		for (const [name, child] of children) add(`${key}.${name.toLowerCase()}`, child);
		if (children.length > 0) return;

		// An empty map is dropped, unless it is a custom header (an empty value removes the header) or enables a feature.
		if (!isNested) set(key, String(value));
		else if (/custom\w+headers\./.test(key)) set(key, "");
		else if (featureKeyPattern.test(key)) set(key, "true");
	};

	for (const [key, value] of mapEntries(tree)) add(key.toLowerCase(), value);
	return settings;
}

/** Groups the settings `PREFIX.NAME.KEY` by name. */
export function groupSettings(settings: Settings, prefix: string): ReadonlyMap<string, Settings> {
	const groups = new Map<string, Map<string, string>>();
	for (const [key, value] of settings) {
		if (!key.startsWith(`${prefix}.`)) continue;
		const [name = "", ...rest] = key.slice(prefix.length + 1).split(".");
		groups.set(name, (groups.get(name) ?? new Map<string, string>()).set(rest.join("."), value));
	}
	return groups;
}

/** Returns whether a feature is enabled, either by its key or by any key below it. */
export function isEnabled(settings: Settings, name: string): boolean {
	return [...settings].some(([key, value]) =>
		key === name ? value.toLowerCase() !== "false" : key.startsWith(`${name}.`),
	);
}

function duplicateKeyError(key: string): DiscoError {
	return invalidImport(`${displayName(key)} is set twice, with different capitalization; remove one`);
}
