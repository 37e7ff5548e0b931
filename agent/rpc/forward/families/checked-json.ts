import { DiscoError } from "../../../../lib/errors.ts";
import { type Decoder, objectOf, parseFirstJson } from "../../../../lib/json/index.ts";

type Fields = Readonly<Record<string, Decoder<unknown>>>;

/**
 * Returns a decoder for an object that another agent sent. It ignores unknown fields, because newer agents may add
 * some.
 */
export function objectWith(required: Fields, optional: Fields = {}): Decoder<unknown> {
	const decode = objectOf({ ...required, ...optional }, { ignoreUnknown: true });
	const names = Object.keys(required);

	return (value, field) => {
		const decoded = decode(value, field);
		const missing = names.find((name) => decoded[name] === undefined);
		if (missing === undefined) return decoded;
		throw new DiscoError("JSON_FIELD_INVALID", `failed to decode the server's reply: field ${missing} is missing`);
	};
}

/**
 * Parses JSON after validating it with the decoder `validate`. The decoder's output is discarded, because API clients
 * must receive the value exactly as the server sent it, including nulls, unknown fields and the order of fields. Fails
 * with `JSON_INVALID` or `JSON_FIELD_INVALID`.
 */
export function parseCheckedJson<Value>(json: string, validate: Decoder<unknown>): Value {
	validate(parseFirstJson(json), "");
	return JSON.parse(json) as Value;
}

/**
 * Declares several fields that have the same decoder. For example, `typedFields(text, "A", "B")` returns
 * `{ A: text, B: text }`.
 */
export function typedFields(decode: Decoder<unknown>, ...names: readonly string[]): Fields {
	return Object.fromEntries(names.map((name) => [name, decode]));
}
