/** A subset of JSON Schema (draft 2020-12, which OpenAPI 3.1 uses). */
export interface JsonSchema {
	readonly type?: string | readonly string[];
	readonly description?: string;
	readonly properties?: Readonly<Record<string, JsonSchema>>;
	readonly additionalProperties?: boolean | JsonSchema;
	readonly items?: JsonSchema;
	readonly anyOf?: readonly JsonSchema[];
	readonly minimum?: number;
}

const schemas = new WeakMap<object, JsonSchema>();

/** Registers a JSON schema for a decoder and returns the decoder. */
export function withSchema<Decode extends object>(schema: JsonSchema, decode: Decode): Decode {
	schemas.set(decode, schema);
	return decode;
}

/**
 * Returns the schema of the values that a decoder accepts. If no schema was registered, it returns `{}`, which means
 * any value.
 */
export function schemaOf(decode: object): JsonSchema {
	return schemas.get(decode) ?? {};
}
