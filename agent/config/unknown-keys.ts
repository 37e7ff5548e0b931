import { errorMessage } from "../../lib/errors.ts";
import {
	type ConfigEntry,
	type ConfigNode,
	type ConfigObject,
	decodeObject,
	type Fields,
} from "../../lib/hcl/index.ts";
import { isNested, normalizeEntryKey } from "./nested-fields.ts";
import { adviceOnRemovedKey } from "./removed-keys.ts";

const noAliases: ReadonlyMap<string, string> = new Map();

/**
 * Returns the object without the keys that are not in `schema`, and with all other keys spelled as in the schema. Calls
 * `report` for each unknown key instead of throwing, so that a single run shows all of them. `path` identifies the
 * object in those messages.
 */
export function withKnownKeys(
	object: ConfigObject,
	schema: Fields,
	report: (text: string, keyPath: string) => void,
	{ path = "", aliases = noAliases }: { readonly path?: string; readonly aliases?: ReadonlyMap<string, string> } = {},
): ConfigObject {
	const names = new Map(Object.keys(schema).map((key) => [key.toLowerCase(), key]));
	const presentKeys = new Set(object.entries.map(({ key }) => key.toLowerCase()));

	const entries: ConfigEntry[] = [];
	for (const original of object.entries) {
		const entry = normalizeEntryKey(original, names, aliases);
		if (entry === undefined) {
			report(describeUnknownKey(original, schema, path), path === "" ? original.key : `${path}.${original.key}`);
			continue;
		}

		// If a key is present in several spellings, the canonical one takes precedence, as in Consul.
		const isAlias = original.key.toLowerCase() !== entry.key;
		if (isAlias && presentKeys.has(entry.key)) continue;

		const nested = schema[entry.key];
		const nestedPath = path === "" ? entry.key : `${path}.${entry.key}`;
		const normalize = (node: ConfigNode): ConfigNode =>
			isNested(nested) && node.kind === "object"
				? withKnownKeys(node, nested.schema, report, { path: nestedPath, aliases: nested.aliases })
				: node;
		const { value } = entry;
		entries.push({ ...entry, value: value.kind === "list" ? normalizeList(value, normalize) : normalize(value) });
	}

	return { ...object, entries };
}

/**
 * Applies `normalize` to each element of the list. Drops `null` elements, because programs write them for values that
 * were not filled in.
 */
function normalizeList(
	list: ConfigNode & { readonly kind: "list" },
	normalize: (node: ConfigNode) => ConfigNode,
): ConfigNode {
	return { ...list, items: list.items.filter((item) => item.kind !== "null").map(normalize) };
}

/** Returns `FILE:LINE:COLUMN: unknown key ...` with advice on what was probably meant. */
function describeUnknownKey(entry: ConfigEntry, schema: Fields, path: string): string {
	const advice = adviceOnRemovedKey(path === "" ? entry.key : `${path}.${entry.key}`);
	if (advice !== undefined) {
		const { file, line, column } = entry.at;
		return `${file}:${line}:${column}: unknown key "${entry.key}": ${advice}`;
	}

	// The user probably wrote `service "web" { ... }`, with the name as a block label.
	if (entry.value.kind === "object" && /^(?:service|check)s?$/.test(path)) {
		const { file, line, column } = entry.at;
		const name = JSON.stringify(entry.key);
		return `${file}:${line}:${column}: unknown key ${name} in ${path}; if this is meant as the block's name, set name = ${name} inside the block instead`;
	}

	// Decoding the unknown key on its own always fails, and the decoder's error is the general message for such a key.
	try {
		decodeObject({ kind: "object", entries: [entry], at: entry.at }, schema, path);
	} catch (error) {
		return errorMessage(error);
	}
	return "";
}
