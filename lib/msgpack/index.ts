/**
 * Reads and writes msgpack as Consul does, using the old specification, in which strings and bytes share the "raw"
 * type. str8 and bin are never sent, and structs are maps with sorted field names.
 *
 * `struct({ Node: string, SeqNo: u32 })` creates a message's codec for `encode` and `decode`. For data that is not a
 * plain message, use the lower-level `Writer` and `Reader`. Malformed data throws a `DiscoError` with the code
 * `MSGPACK_INVALID`. Incomplete data throws `MSGPACK_TRUNCATED`; when reading a stream, wait for more data.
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
export { type Readable, readConverted, readInSteps, readWithFastPath } from "./read-in-steps.ts";
export { Reader } from "./reader.ts";
export { mappedStruct, type StructField, struct } from "./struct.ts";
export { decodeTime, encodeTime } from "./time.ts";
export { readValue, type Value, type ValueShape, valueReader, writeValue } from "./value.ts";
export { ValueEndFinder } from "./value-end.ts";
export { Writer } from "./writer.ts";
