import { tryParseDurationMs } from "../duration.ts";
import { DiscoError } from "../errors.ts";
import type { Json } from "./parse.ts";
import { type JsonSchema, schemaOf, withSchema } from "./schema.ts";

/**
 * Converts a parsed value into a typed one. `field` is the value's path for error messages, and is empty for the whole
 * body. Fails with `JSON_FIELD_INVALID`, which names the field, the value and what was expected.
 */
export type Decoder<Value> = (value: Json, field: string) => Value;

type Shape = Readonly<Record<string, Decoder<unknown>>>;

/** The typed value of an object; every field can be absent. */
export type Decoded<Fields extends Shape> = { readonly [Name in keyof Fields]?: ReturnType<Fields[Name]> };

/**
 * Returns a decoder for an object with these fields. As in Go, names are case-insensitive. `aliases` maps additional
 * accepted names, in lower case, to fields. `null` means that the field is absent. An unknown field fails with
 * `json: unknown field`, unless `ignoreUnknown` is set.
 */
export function objectOf<Fields extends Shape>(
	fields: Fields,
	options: {
		readonly aliases?: Readonly<Record<string, keyof Fields & string>>;
		readonly ignoreUnknown?: boolean;
	} = {},
): Decoder<Decoded<Fields>> {
	const names = new Map<string, string>(Object.keys(fields).map((name) => [name.toLowerCase(), name]));
	for (const [alias, name] of Object.entries(options.aliases ?? {})) names.set(alias, name);
	// Most clients spell the names as documented. Add those spellings too, to skip the case folding.
	for (const name of Object.keys(fields)) names.set(name, names.get(name.toLowerCase()) ?? name);

	const schema: JsonSchema = {
		type: "object",
		properties: Object.fromEntries(Object.entries(fields).map(([name, decode]) => [name, schemaOf(decode)])),
		additionalProperties: options.ignoreUnknown === true,
	};

	return withSchema(schema, (value, field) => {
		if (!isObject(value)) throw wrongTypeError(value, field, "an object");

		const decoded: Record<string, unknown> = {};
		for (const [memberName, member] of value) {
			const name = names.get(memberName) ?? names.get(foldedName(memberName));
			const decode = name === undefined ? undefined : fields[name];
			if (name === undefined || decode === undefined) {
				if (options.ignoreUnknown === true) continue;
				throw new DiscoError("JSON_FIELD_INVALID", `json: unknown field ${quoteTruncated(memberName, nameLengthMax)}`);
			}
			if (member !== null) decoded[name] = decode(member, field === "" ? name : `${field}.${name}`);
		}

		return decoded as Decoded<Fields>;
	});
}

/** An upper bound for the length of field names. A longer member name cannot match any field. */
const nameLengthMax = 256;

/**
 * Converts a member's name to lower case for comparison with field names. Overlong names are left unchanged, because
 * they can be megabytes long.
 */
export function foldedName(name: string): string {
	return name.length > nameLengthMax ? name : name.toLowerCase();
}

/** Decodes a string. */
export const text: Decoder<string> = withSchema({ type: "string" }, (value, field) => {
	if (typeof value !== "string") throw wrongTypeError(value, field, "a string");
	return value;
});

export const boolean: Decoder<boolean> = withSchema({ type: "boolean" }, (value, field) => {
	if (typeof value !== "boolean") throw wrongTypeError(value, field, "true or false");
	return value;
});

/** Decodes an integer that JavaScript can represent exactly. */
export const integer: Decoder<number> = withSchema({ type: "integer" }, (value, field) => {
	if (typeof value !== "number" || !Number.isSafeInteger(value)) throw wrongTypeError(value, field, "a whole number");
	return value;
});

/** Decodes any number. */
export const number: Decoder<number> = withSchema({ type: "number" }, (value, field) => {
	if (typeof value === "bigint") return Number(value);
	if (typeof value !== "number") throw wrongTypeError(value, field, "a number");
	return value;
});

/** Decodes an integer from 0 to 2^64-1. */
export const unsigned64: Decoder<bigint> = withSchema({ type: "integer", minimum: 0 }, (value, field) => {
	const isInteger = typeof value === "bigint" || (typeof value === "number" && Number.isSafeInteger(value));
	if (!isInteger || BigInt(value) < 0n || BigInt(value) > 0xffff_ffff_ffff_ffffn) {
		throw wrongTypeError(value, field, "a whole number from 0 to 2^64-1");
	}
	return BigInt(value);
});

/**
 * Decodes a duration: a Go duration (`10s`) or a number of nanoseconds, returned in milliseconds. An empty string is 0.
 */
export const durationMs: Decoder<number> = withSchema(
	{
		type: ["string", "integer"],
		description: "a duration such as 10s, or nanoseconds",
	},
	(value, field) => {
		if (typeof value === "number" || typeof value === "bigint") return Number(value) / 1e6;
		if (typeof value !== "string")
			throw wrongTypeError(value, field, "a duration such as 10s or a number of nanoseconds");

		const parsedMs = value === "" ? 0 : tryParseDurationMs(value);
		if (parsedMs === undefined) {
			throw new DiscoError(
				"JSON_FIELD_INVALID",
				`time: invalid duration ${describeValue(value)} in ${field}; use a duration such as 10s`,
			);
		}
		return parsedMs;
	},
);

const zeroValuesByType: Readonly<Record<string, Json>> = {
	string: "",
	integer: 0,
	number: 0,
	boolean: false,
	array: [],
	object: new Map(),
};

/** Returns the value that `null` means in a list or a map: the zero value of the elements' type, as in Go. */
function zeroValue(item: Decoder<unknown>): Json {
	const { type, anyOf } = schemaOf(item);
	// If the schema allows several types, the first one decides.
	const types = [type ?? anyOf?.[0]?.type ?? []].flat();
	const [firstType = ""] = types;
	return zeroValuesByType[firstType] ?? null;
}

/** Returns a decoder for a list. */
export function listOf<Item>(item: Decoder<Item>): Decoder<readonly Item[]> {
	const zero = zeroValue(item);
	return withSchema({ type: "array", items: schemaOf(item) }, (value, field) => {
		if (!isList(value)) throw wrongTypeError(value, field, "a list");
		return value.map((element, position) => item(element ?? zero, `${field}[${position}]`));
	});
}

/** Like `listOf`, but also accepts a single element without brackets. */
export function oneOrMany<Item>(item: Decoder<Item>): Decoder<readonly Item[]> {
	const many = listOf(item);
	return withSchema({ anyOf: [schemaOf(many), schemaOf(item)] }, (value, field) =>
		isList(value) ? many(value, field) : [item(value, field)],
	);
}

/** Returns a decoder for an object with arbitrary names, whose case is kept. */
export function mapOf<Item>(item: Decoder<Item>): Decoder<Readonly<Record<string, Item>>> {
	const zero = zeroValue(item);
	return withSchema({ type: "object", additionalProperties: schemaOf(item) }, (value, field) => {
		if (!isObject(value)) throw wrongTypeError(value, field, "an object");

		const decoded: Record<string, Item> = {};
		for (const [name, member] of value) {
			const each = item(member ?? zero, `${field}.${name}`);
			// Assignment is faster than `defineProperty`, but for `__proto__` it would set the prototype.
			if (name !== "__proto__") decoded[name] = each;
			else Object.defineProperty(decoded, name, { value: each, enumerable: true, configurable: true, writable: true });
		}
		return decoded;
	});
}

/** Accepts any value. */
export const anything: Decoder<Json> = (value) => value;

/** Returns whether a parsed value is a JSON object. */
export function isObject(value: Json): value is ReadonlyMap<string, Json> {
	return value instanceof Map;
}

function isList(value: Json): value is readonly Json[] {
	return Array.isArray(value);
}

function wrongTypeError(value: Json, field: string, expected: string): DiscoError {
	const where = field === "" ? "the body" : `field ${field}`;
	return new DiscoError("JSON_FIELD_INVALID", `${where} must be ${expected}, not ${describeValue(value)}`);
}

/** Returns a short description of a value for an error message. */
function describeValue(value: Json): string {
	if (isList(value)) return "a list";
	if (typeof value === "object" && value !== null) return "an object";
	if (typeof value === "string") return quoteTruncated(value, 64);
	return String(value);
}

function quoteTruncated(value: string, lengthMax: number): string {
	return JSON.stringify(value.length > lengthMax ? `${value.slice(0, lengthMax)}...` : value);
}
