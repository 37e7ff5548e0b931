/** Reads and writes JSON as Go does, because clients compare the HTTP API's responses with Consul's. */
export type { Decoded, Decoder } from "./decode.ts";
export {
	anything,
	boolean,
	durationMs,
	foldedName,
	integer,
	isObject,
	listOf,
	mapOf,
	number,
	objectOf,
	oneOrMany,
	text,
	unsigned64,
} from "./decode.ts";
export type { JsonBody, ParsedBody } from "./decode-body.ts";
export { bodyLimits, bodyText, bodyValue, decodeBody, parseBody } from "./decode-body.ts";
export type { Encodable } from "./encode.ts";
export { compareUtf8, encodeJson, joinJsonElements } from "./encode.ts";
export type { Json, JsonLimits } from "./parse.ts";
export { findJsonSyntaxError, parseFirstJson, readJson } from "./parse.ts";
export { fromPlainData, toPlainData } from "./plain.ts";
export type { JsonSchema } from "./schema.ts";
export { schemaOf, withSchema } from "./schema.ts";
export { isZero, withoutZeros } from "./zero-values.ts";
