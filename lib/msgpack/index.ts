/**
 * Reads and writes msgpack as Consul does: with the old specification, in which strings and bytes have the same "raw" type. str8
 * and bin are never sent, and structs are maps with sorted field names.
 *
 * `struct({ Node: string, SeqNo: u32 })` creates the codec of a message for `encode` and `decode`. For data that is not a plain
 * message, use the lower-level `Writer` and `Reader`. Malformed data causes a `DiscoError` with the code `MSGPACK_INVALID`, and
 * incomplete data one with `MSGPACK_TRUNCATED` (when reading a stream, wait for more).
 */
export {
	bool,
	bytes,
	type Codec,
	decode,
	encode,
	encodeInParts,
	float64,
	type Infer,
	i64,
	list,
	mapOf,
	membersOf,
	nullable,
	omitEmpty,
	recordOf,
	string,
	u8,
	u16,
	u32,
	u64,
	u64Clamped,
	u64Exact,
} from "./codec.ts";
export { converting, type Readable, readInSteps, recognizing } from "./read-in-steps.ts";
export { Reader } from "./reader.ts";
export { type StructField, struct, structOf } from "./struct.ts";
export { decodeTime, encodeTime } from "./time.ts";
export { readValue, type Value, type ValueShape, valueReader, writeValue } from "./value.ts";
export { ValueEnd } from "./value-end.ts";
export { Writer } from "./writer.ts";
