import { DiscoError } from "../../lib/errors.ts";
import * as decoders from "../../lib/json/index.ts";
import { type Encodable, isObject, objectOf, plainData, schemaOf, withSchema } from "../../lib/json/index.ts";
import { bytes, type Codec, nullable, readConverted, string, struct, type Value } from "../../lib/msgpack/index.ts";
import { type Form, shapedForm } from "./fields.ts";
import { sortedFreeForm } from "./free-form.ts";

/** The hash of a policy, role or token. Responses encode it in base64. */
export const hash: Form<Uint8Array | null> = shapedForm((value) => Buffer.from(value ?? []).toString("base64"), {
	msgpack: bytes,
});

/** Returns the form of a list that is never null in records, but is null in responses and messages if it is empty. */
export function emptyAsNull<Item>(form: Form<readonly Item[] | null>): Form<readonly Item[]> {
	const { msgpack, decode } = form;
	const orNull = (items: readonly Item[]) => (items.length === 0 ? null : items);
	return shapedForm<readonly Item[]>((items) => form.json(orNull(items)), {
		decode: decode && withSchema(schemaOf(decode), (value, field) => decode(value, field) ?? []),
		msgpack: {
			...msgpack,
			zero: Object.freeze([]),
			write: (writer, items) => msgpack.write(writer, orNull(items)),
			read: readConverted(msgpack, (items) => items ?? []),
		},
	});
}

/**
 * Returns the form of a field that Consul 1.14 does not support. Unlike with `isNewer`, the field keeps its position in
 * the record.
 */
export function omittedWhenEmpty<Item>(form: Form<Item>): Form<Item> {
	return { ...form, msgpack: { ...form.msgpack, omits: decoders.isZero } };
}

const variablesCodec = nullable(struct({ Name: string }));
const variablesDecoder = objectOf({ Name: decoders.text }, { ignoreUnknown: true });

/** The only variable of a templated policy, which is wrapped in an object. */
export const templateVariable: Form<string> = shapedForm((Name) => ({ Name }), {
	decode: withSchema(schemaOf(variablesDecoder), (value, field) => variablesDecoder(value, field).Name ?? ""),
	msgpack: {
		zero: "",
		write: (writer, Name) => variablesCodec.write(writer, Name === "" ? null : { Name }),
		read: readConverted(variablesCodec, (variables) => variables?.Name ?? ""),
	},
});

type Settings = Readonly<Record<string, unknown>>;

// The settings come from JSON, so all their values can be encoded.
const settingsCodec: Codec<Settings> = {
	zero: Object.freeze({}),
	write: (writer, value) => sortedFreeForm.write(writer, value as Value),
	read: readConverted(sortedFreeForm, (value) => (value ?? {}) as Settings),
};

/** The settings of an auth method. Their names depend on its type, so they are kept as they are. */
export const settings: Form<Settings> = shapedForm((value) => value as Encodable, {
	decode: withSchema({ type: "object" }, (value, field) => {
		if (!isObject(value)) throw new DiscoError("JSON_FIELD_INVALID", `field ${field} must be an object`);
		return plainData(value) as Settings;
	}),
	msgpack: settingsCodec,
});
