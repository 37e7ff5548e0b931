import { DiscoError } from "../../lib/errors.ts";
import * as decoders from "../../lib/json/index.ts";
import { type Encodable, isObject, objectOf, schemaOf, toPlainData, withSchema } from "../../lib/json/index.ts";
import { bytes, type Codec, nullable, readConverted, string, struct, type Value } from "../../lib/msgpack/index.ts";
import { type Form, shapedForm } from "./fields.ts";
import { sortedFreeForm } from "./free-form.ts";

/**
 * The form of a policy's, role's or token's hash, which responses encode in base64. (A form describes how one type of
 * value is encoded in HTTP responses and in messages between agents.)
 */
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
 * Returns a form that messages between agents omit when the value is empty. It is used for fields that Consul 1.14 does
 * not know. The field option `isNewer` does the same, but also moves the field to the end of the message.
 */
export function omittedWhenEmpty<Item>(form: Form<Item>): Form<Item> {
	return { ...form, msgpack: { ...form.msgpack, omits: decoders.isZero } };
}

const variablesCodec = nullable(struct({ Name: string }));
const variablesDecoder = objectOf({ Name: decoders.text }, { ignoreUnknown: true });

/**
 * The variable of a templated policy. Records store it as a string, and the API wraps it in an object:
 * `{ "Name": ... }`.
 */
export const templateVariable: Form<string> = shapedForm((Name) => ({ Name }), {
	decode: withSchema(schemaOf(variablesDecoder), (value, field) => variablesDecoder(value, field).Name ?? ""),
	msgpack: {
		zero: "",
		write: (writer, Name) => variablesCodec.write(writer, Name === "" ? null : { Name }),
		read: readConverted(variablesCodec, (variables) => variables?.Name ?? ""),
	},
});

type Settings = Readonly<Record<string, unknown>>;

// The casts are safe: the settings come from JSON, so MessagePack can encode all their values.
const settingsCodec: Codec<Settings> = {
	zero: Object.freeze({}),
	write: (writer, value) => sortedFreeForm.write(writer, value as Value),
	read: readConverted(sortedFreeForm, (value) => (value ?? {}) as Settings),
};

/**
 * The settings of an auth method. Their names depend on the method's type, so they are passed through without
 * validation.
 */
export const settings: Form<Settings> = shapedForm((value) => value as Encodable, {
	decode: withSchema({ type: "object" }, (value, field) => {
		if (!isObject(value)) throw new DiscoError("JSON_FIELD_INVALID", `field ${field} must be an object`);
		return toPlainData(value) as Settings;
	}),
	msgpack: settingsCodec,
});
