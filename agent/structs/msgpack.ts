import { isZero } from "../../lib/json/index.ts";
import { type Codec, mappedStruct, readConverted, type StructField } from "../../lib/msgpack/index.ts";
import type { Field, Fields } from "./fields.ts";

/** Returns the codec for records with these fields. The names and order of the fields match Consul's structs. */
export function recordMsgpack<Item>(fields: Fields): Codec<Item> {
	const entries = Object.entries(fields);
	const originalFields = entries.filter(([, { isNewer }]) => isNewer !== true);
	const newerFields = entries.filter(([, { isNewer }]) => isNewer);
	return mappedStruct([...originalFields, ...newerFields].map(([property, each]) => structField(property, each)));
}

/** Returns the codec for one field, for messages that carry it outside its record. */
export function fieldCodec<Value>(field: Field<Value>): Codec<Value> {
	return structField("", field).codec as Codec<Value>;
}

function structField(property: string, { name, form, kind, isNewer }: Field<unknown>): StructField {
	const codec = kind === "optional" ? absentWhenZero(form.msgpack) : form.msgpack;
	return {
		name,
		property: kind === "unused" ? undefined : property,
		codec: isNewer === true ? { omits: isZero, ...codec } : codec,
	};
}

/**
 * Returns a codec that writes an absent value as zero and reads an empty value as absent. A codec that already does so
 * is returned as it is.
 */
function absentWhenZero(codec: Codec<unknown>): Codec<unknown> {
	if (codec.zero === undefined) return codec;
	return {
		zero: undefined,
		write: (writer, value) => codec.write(writer, value === undefined ? codec.zero : value),
		read: readConverted(codec, (value) => (isZero(value) ? undefined : value)),
	};
}
