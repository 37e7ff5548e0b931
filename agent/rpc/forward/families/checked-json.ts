import { DiscoError } from "../../../../lib/errors.ts";
import { type Decoder, objectOf, parseFirstJson } from "../../../../lib/json/index.ts";

type Fields = Readonly<Record<string, Decoder<unknown>>>;

/** Returns a decoder for an object of another agent. Newer agents may send further fields. */
export function recordOf(required: Fields, optional: Fields = {}): Decoder<unknown> {
	const decode = objectOf({ ...required, ...optional }, { ignoreUnknown: true });
	const names = Object.keys(required);
	return (value, field) => {
		const decoded = decode(value, field);
		const missing = names.find((name) => decoded[name] === undefined);
		if (missing === undefined) return decoded;
		throw new DiscoError("JSON_FIELD_INVALID", `failed to decode the answer of a server: it has no ${missing}`);
	};
}

/**
 * Parses a text that `check` accepts. The result keeps null, unknown fields and the order of fields, because clients get it as the server sent
 * it. Fails with `JSON_INVALID` or `JSON_FIELD_INVALID`.
 */
export function checkedJson<Value>(json: string, check: Decoder<unknown>): Value {
	check(parseFirstJson(json), "");
	return JSON.parse(json) as Value;
}

/** Returns fields of one type. */
export function fieldsOf(decode: Decoder<unknown>, ...names: readonly string[]): Fields {
	return Object.fromEntries(names.map((name) => [name, decode]));
}
