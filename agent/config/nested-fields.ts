import { type ConfigEntry, type Decoded, type Field, type Fields, field } from "../../lib/hcl/index.ts";

/**
 * A field whose value is an object (or several) with its own table of keys, so that the keys can be checked before
 * decoding.
 */
export interface NestedField<Value> extends Field<Value> {
	readonly schema: Fields;
	/** Maps alternative spellings, in lower case, to the schema's key. */
	readonly aliases: ReadonlyMap<string, string>;
}

/** Defines a block. If it is repeated, the repetitions are merged key by key. */
export function block<const Schema extends Fields>(schema: Schema): NestedField<Decoded<Schema>> {
	return { ...field.object(schema, { repeated: "merge" }), schema, aliases: new Map() };
}

/**
 * Defines any number of blocks, or a list of objects. Their keys may also be spelled as in the HTTP API
 * (`TLSSkipVerify` for `tls_skip_verify`), because Consul accepts this for some check keys, and people copy definitions
 * between the API and files.
 */
export function blocks<const Schema extends Fields>(
	schema: Schema,
	extraAliases: Readonly<Record<string, keyof Schema & string>> = {},
): NestedField<readonly Decoded<Schema>[]> {
	const withoutUnderscores = Object.keys(schema).map((key) => [key.replaceAll("_", ""), key] as const);
	return {
		...field.blocks(schema),
		schema,
		aliases: new Map([...withoutUnderscores, ...Object.entries(extraAliases)]),
	};
}

export function isNested(input: Field<unknown> | undefined): input is NestedField<unknown> {
	return input !== undefined && "schema" in input;
}

/**
 * Returns the entry with its key spelled as in the schema, or undefined if the schema does not have the key. `known`
 * and `aliases` both map lower-case spellings to the schema's keys.
 */
export function normalizeEntryKey(
	entry: ConfigEntry,
	known: ReadonlyMap<string, string>,
	aliases: ReadonlyMap<string, string>,
): ConfigEntry | undefined {
	const input = entry.key.toLowerCase();
	const key = known.get(input) ?? aliases.get(input);
	return key === undefined ? undefined : { ...entry, key };
}
