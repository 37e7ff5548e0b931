import type { Decoder } from "./decode.ts";
import { type Json, parseFirstJson } from "./parse.ts";

/** Maximum number of strings, numbers, lists, objects and other values in a body. A few megabytes of tiny ones would block the event loop. */
const bodyValuesMax = 131_072;

/** Decodes the first JSON value of a request's body. Fails with `JSON_INVALID` or `JSON_FIELD_INVALID`. */
export function decodeBody<Value>(text: string, decode: Decoder<Value>, valuesMax = bodyValuesMax): Value {
	return decode(bodyValue(text, valuesMax), "");
}

/** Returns the first JSON value of a body. `null` counts as an empty object, because in Go it leaves every field unchanged. */
export function bodyValue(text: string, valuesMax = bodyValuesMax): Json {
	return parseFirstJson(text, { valuesMax }) ?? new Map<string, Json>();
}
