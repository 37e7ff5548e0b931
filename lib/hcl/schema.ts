import { tryParseDurationMs } from "../duration.ts";
import { DiscoError } from "../errors.ts";
import { parseBool } from "../options/flags.ts";
import { quoteText } from "../text/index.ts";
import { nearest } from "../text/nearest.ts";
import { configError } from "./cursor.ts";
import { type ConfigEntry, type ConfigNode, type ConfigObject, plainValue } from "./node.ts";

/**
 * Converts the values of a key into one typed value. `decode` receives all entries with that key (at least one, because
 * blocks can be repeated), and the key's path for messages.
 */
export interface Field<T> {
	readonly decode: (entries: readonly ConfigEntry[], path: string) => T;
}

export type Fields = Readonly<Record<string, Field<unknown>>>;

/** The result of decoding a table of fields; keys that are not in the file are absent. */
export type Decoded<Schema extends Fields> = {
	readonly [Key in keyof Schema]?: Schema[Key] extends Field<infer T> ? T : never;
};

/**
 * Decodes an object, using a table of its keys. As in Consul, keys are case-insensitive. A `null` in JSON means that
 * the key is absent. `path` is the object's name in messages (`consul.retry`), and is empty for a whole file.
 *
 * Errors: `CONFIG_KEY_UNKNOWN`, which suggests the closest key or else lists the known keys, and
 * `CONFIG_VALUE_INVALID`. The message has one line per problem, and each line starts with the position.
 */
export function decodeObject<const Schema extends Fields>(
	object: ConfigObject,
	schema: Schema,
	path = "",
): Decoded<Schema> {
	const keysByLowerCase = new Map(Object.keys(schema).map((key) => [key.toLowerCase(), key]));
	const entriesByKey = new Map<string, ConfigEntry[]>();
	const unknown: ConfigEntry[] = [];
	for (const entry of object.entries) {
		const key = keysByLowerCase.get(entry.key.toLowerCase());
		if (key === undefined) unknown.push(entry);
		else if (entry.value.kind !== "null") {
			const existing = entriesByKey.get(key);
			if (existing === undefined) entriesByKey.set(key, [entry]);
			else existing.push(entry);
		}
	}

	// Each unknown key becomes a decoder that throws, so that `decodeAll` reports it together with the invalid values.
	const rejections = unknown.map((entry) => () => {
		throw unknownKeyError(entry, path, Object.keys(schema));
	});
	const decoders = [...entriesByKey].map(([key, entries]) => {
		const keyPath = path === "" ? key : `${path}.${key}`;
		return () => [key, schema[key]?.decode(entries, keyPath)] as const;
	});

	return Object.fromEntries(decodeAll([...rejections, ...decoders])) as Decoded<Schema>;
}

/** Runs all decoders and collects their errors, so that one error reports every problem in a file. */
function decodeAll<T>(decoders: readonly (() => T)[]): T[] {
	const errors: DiscoError[] = [];
	const values: T[] = [];

	for (const decode of decoders) {
		try {
			values.push(decode());
		} catch (error) {
			if (!isConfigError(error)) throw error;
			errors.push(error);
		}
	}

	const [first, ...more] = errors;
	if (first === undefined) return values;
	if (more.length === 0) throw first;

	const lines = errors.flatMap(({ message }) => message.split("\n"));
	const shownLines = lines.length > errorLinesMax ? [...lines.slice(0, errorLinesMax), "and more"] : lines;
	throw new DiscoError(first.code, shownLines.join("\n"));
}

/** Maximum number of problems that one error message lists. */
const errorLinesMax = 20;

/** A string. As in Consul, numbers are also accepted and kept as written, and booleans become `1` and `0`. */
const text: Field<string> = lastValueField((node, path) => {
	if (node.kind === "string") return node.value;
	if (node.kind === "number") return node.text;
	if (node.kind === "bool") return node.value ? "1" : "0";
	throw valueError(node, path, "a string");
});

/** A boolean, or a string or number that means one. */
const bool: Field<boolean> = lastValueField((node, path) => {
	if (node.kind === "bool") return node.value;
	if (node.kind === "number") return node.value !== 0;

	if (node.kind === "string") {
		const value = node.value === "" ? false : parseBool(node.value);
		if (value !== undefined) return value;
	}
	throw valueError(node, path, "true or false");
});

/** A number, with or without quotes. */
const number: Field<number> = lastValueField((node, path) => {
	if (node.kind === "number") return node.value;
	const parsed = node.kind === "string" && node.value.trim() !== "" ? Number(node.value) : Number.NaN;
	if (!Number.isFinite(parsed)) throw valueError(node, path, "a number");
	return parsed;
});

/** An integer, with or without quotes. */
const int: Field<number> = lastValueField((node, path) => {
	const value = number.decode([{ key: "", at: node.at, value: node }], path);
	if (!Number.isSafeInteger(value)) throw valueError(node, path, "a whole number");
	return value;
});

/** A duration in Go's syntax (`10s`), returned in milliseconds. A number has no unit, so only 0 is accepted. */
const durationMs: Field<number> = lastValueField((node, path) => {
	let parsed: number | undefined;
	if (node.kind === "string") parsed = tryParseDurationMs(node.value);
	else if (node.kind === "number" && node.value === 0) parsed = 0;

	if (parsed === undefined) throw valueError(node, path, 'a duration such as "10s" or "1m30s"');
	return parsed;
});

/**
 * A list of strings; a single string is treated as a list with one element. If the key is repeated, its last value is
 * used.
 */
const texts: Field<readonly string[]> = lastValueField((node, path) => {
	const items = node.kind === "list" ? node.items : [node];
	return items.map((item) => text.decode([{ key: "", at: item.at, value: item }], path));
});

/**
 * An object of strings: `key = { a = "x" }` or a block. Repeated objects are merged, and the last value of each name
 * wins.
 */
const textMap: Field<Readonly<Record<string, string>>> = {
	decode(entries, path) {
		const map: Record<string, string> = Object.create(null);
		for (const { key, at, value } of collectObjects(entries, path).flatMap((object) => object.entries)) {
			map[key] = text.decode([{ key, at, value }], `${path}.${key}`);
		}
		return map;
	},
};

/** Any value, as plain data (`plainValue`); repeated blocks become a list. */
const any: Field<unknown> = {
	decode: (entries) =>
		entries.length > 1 && entries.every(({ value }) => value.kind === "object")
			? entries.map(({ value }) => plainValue(value))
			: plainValue((entries.at(-1) as ConfigEntry).value),
};

/**
 * A block, or `key = { }`. If it is repeated, the last one wins, as in consul-template. With `repeated: "merge"`, the
 * keys of all of them are combined.
 */
function object<const Schema extends Fields>(
	schema: Schema,
	options: { readonly repeated?: "last" | "merge" } = {},
): Field<Decoded<Schema>> {
	return {
		decode(entries, path) {
			const objects = collectObjects(entries, path);
			const last = objects.at(-1);
			if (last === undefined) return {} as Decoded<Schema>;

			const blockEntries = options.repeated === "merge" ? objects.flatMap((each) => each.entries) : last.entries;
			return decodeObject({ kind: "object", entries: blockEntries, at: last.at }, schema, path);
		},
	};
}

/** Any number of blocks, or a list of objects, in the file's order. */
function blocks<const Schema extends Fields>(schema: Schema): Field<readonly Decoded<Schema>[]> {
	return {
		decode: (entries, path) =>
			decodeAll(collectObjects(entries, path).map((each) => () => decodeObject(each, schema, path))),
	};
}

/** Blocks with one label (`service "web" { }`), returned as pairs of label and content. */
function labelled<const Schema extends Fields>(
	schema: Schema,
): Field<readonly { readonly label: string; readonly content: Decoded<Schema> }[]> {
	return {
		decode: (entries, path) =>
			decodeAll(
				collectObjects(entries, path)
					.flatMap((each) => each.entries)
					.map((entry) => () => ({
						label: entry.key,
						content: object(schema).decode([entry], `${path}.${entry.key}`),
					})),
			),
	};
}

/**
 * A string that `parse` converts. If `parse` returns undefined, decoding fails. `expected` describes valid values for
 * the error message, as in "a port number".
 */
function parsed<T>(parse: (text: string) => T | undefined, expected: string): Field<T> {
	return lastValueField((node, path) => {
		const value = node.kind === "list" || node.kind === "object" ? undefined : parse(String(plainValue(node) ?? ""));
		if (value === undefined) throw valueError(node, path, expected);
		return value;
	});
}

/**
 * A block that can also be written as a single string. `parse` converts the string, and `blockField` decodes the block.
 */
function textOr<T>(parse: (text: string, path: string) => T, blockField: Field<T>): Field<T> {
	return {
		decode(entries, path) {
			const value = entries.at(-1)?.value;
			return value?.kind === "string" ? parse(value.value, path) : blockField.decode(entries, path);
		},
	};
}

/**
 * A value with a custom decoder, which receives the last entry's node. The decoder should throw `invalidValue` for an
 * invalid value.
 */
function custom<T>(decode: (node: ConfigNode, path: string) => T): Field<T> {
	return lastValueField(decode);
}

/** The decoders for each kind of value. */
export const field = {
	any,
	blocks,
	bool,
	custom,
	durationMs,
	int,
	labelled,
	number,
	object,
	parsed,
	text,
	textMap,
	textOr,
	texts,
};

/**
 * Returns a `CONFIG_VALUE_INVALID` error that contains the position, the key's path, the value, and what was expected.
 */
export function invalidValue(node: ConfigNode, path: string, expected: string): DiscoError {
	return valueError(node, path, expected);
}

/** Returns a field that uses only the last of several entries. */
function lastValueField<T>(decode: (node: ConfigNode, path: string) => T): Field<T> {
	return { decode: (entries, path) => decode((entries.at(-1) as ConfigEntry).value, path) };
}

/** Returns the objects from blocks and from lists of objects, in order. */
function collectObjects(entries: readonly ConfigEntry[], path: string): ConfigObject[] {
	return entries
		.flatMap(({ value }) => (value.kind === "list" ? value.items : [value]))
		.map((node) => {
			if (node.kind !== "object") throw valueError(node, path, `a block, as in ${path.split(".").at(-1)} { ... }`);
			return node;
		});
}

function valueError(node: ConfigNode, path: string, expected: string): DiscoError {
	return configError("CONFIG_VALUE_INVALID", node.at, `${path}: ${describeNode(node)} is not ${expected}`);
}

function describeNode(node: ConfigNode): string {
	switch (node.kind) {
		case "list":
			return "a list";
		case "object":
			return "an object";
		case "null":
			return "null";
		case "number":
			return node.text;
		case "bool":
			return String(node.value);
		case "string":
			if (node.value.length <= 60) return quoteText(node.value);
			// Shorten the text, and put the ellipsis inside the closing quote.
			return `${quoteText(node.value.slice(0, 57)).slice(0, -1)}..."`;
	}
}

/** Maximum number of known names that a message lists. */
const namesMax = 30;

function unknownKeyError(entry: ConfigEntry, path: string, knownKeys: readonly string[]): DiscoError {
	const location = path === "" ? "" : ` in ${path}`;
	const suggestion = nearest(entry.key.toLowerCase(), knownKeys);
	const keyList = knownKeys.length > namesMax ? "" : `; known keys are ${[...knownKeys].sort().join(", ")}`;

	const advice =
		suggestion === undefined
			? keyList || "; remove it, or see the list of keys in the documentation"
			: ` (did you mean ${suggestion}?)${keyList}`;
	return configError("CONFIG_KEY_UNKNOWN", entry.at, `unknown key "${entry.key}"${location}${advice}`);
}

/** Returns whether `thrown` is an error in a configuration file (in its syntax, a key or a value). */
export function isConfigError(thrown: unknown): thrown is DiscoError {
	return thrown instanceof DiscoError && thrown.code.startsWith("CONFIG_");
}
