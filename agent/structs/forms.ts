import * as decoders from "../../lib/json/index.ts";
import { compareUtf8, type Decoder, type Encodable, encodeJson } from "../../lib/json/index.ts";
import { bool, i64, list, recordOf, string, u64 } from "../../lib/msgpack/index.ts";
import type { StringMap } from "../state/index.ts";
import { type Fields, type Form, field, plainForm } from "./fields.ts";
import { recordDecoder, withZeroDefaults } from "./input.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";
import { recordProtobuf } from "./protobuf.ts";
import { recordSelectors } from "./selectors.ts";

// The forms of common types. A form describes how a value is encoded in JSON, msgpack and protobuf.

export const text = plainForm(string, { decode: decoders.text, protobuf: { type: "string" }, selector: "string" });
export const integer = plainForm(i64, { decode: decoders.integer, protobuf: { type: "int32" }, selector: "int" });
export const boolean = plainForm(bool, { decode: decoders.boolean, protobuf: { type: "bool" }, selector: "bool" });

/** A list of strings. Responses show an empty list instead of null. */
export const texts: Form<readonly string[] | null> = {
	json: (value) => value ?? [],
	text: (value) => encodeJson(value ?? []),
	decode: decoders.listOf(decoders.text),
	msgpack: list(string),
	protobuf: { type: "repeated string" },
	selector: { list: "string" },
};

/** Like `texts`, but responses show a null list as null instead of as an empty list. */
export const textsOrNull: Form<readonly string[] | null> = { ...texts, json: (value) => value, text: encodeJson };

export const textMap: Form<StringMap | null> = mapForm(text);

/** Converts a string map into a value that is encoded with sorted keys. */
export function mapJson(map: StringMap | null): Encodable {
	return textMap.json(map);
}

/** Returns the form of a map with values of the given form. Responses sort its keys, as Go does for all maps. */
export function mapForm<Value>(element: Form<Value>): Form<Readonly<Record<string, Value>> | null> {
	const { type = "", convert } = element.protobuf ?? {};

	return {
		json(value) {
			if (value === null) return null;

			const map = new Map<string, Encodable>();
			for (const name of Object.keys(value)) map.set(name, element.json(value[name] as Value));
			return map;
		},
		text(value) {
			if (value === null) return "null";

			const names = Object.keys(value);
			if (names.length > 1) names.sort(compareUtf8);

			let members = "";
			for (const name of names)
				members += `${members === "" ? "" : ","}${encodeJson(name)}:${element.text(value[name] as Value)}`;
			return `{${members}}`;
		},
		decode: element.decode && decoders.mapOf(element.decode),
		msgpack: recordOf(element.msgpack),
		protobuf: {
			type: `map ${type}`,
			convert: (value) =>
				value === null || convert === undefined
					? value
					: Object.fromEntries(Object.entries(value).map(([name, each]) => [name, convert(each)])),
		},
		...(element.selector === undefined ? {} : { selector: { map: element.selector } }),
	};
}

interface RecordFormOptions {
	/** The name of the protobuf message, if the record has one. */
	readonly message?: string;
	/** Additional field names that requests may contain. */
	readonly accepts?: readonly string[];
	readonly ignoreUnknown?: boolean;
}

interface RecordForm<Item> extends Form<Item> {
	/** Missing fields get their zero values. */
	readonly decode: Decoder<Item>;
}

/** Returns the form of a record that is nested in another record. */
export function recordForm<Item>(
	fields: Fields,
	{ message = "", ...decoderOptions }: RecordFormOptions = {},
): RecordForm<Item> {
	const { shape, text: encodeText } = recordJson<Item>(fields);
	const msgpack = recordMsgpack<Item>(fields);

	return {
		json: shape,
		text: encodeText,
		decode: withZeroDefaults(recordDecoder<Item>(fields, decoderOptions), msgpack.zero),
		msgpack,
		protobuf: { type: message, convert: recordProtobuf<Item>(fields).convert },
		selector: { fields: recordSelectors(fields) },
	};
}

/** Returns the form of a list of records. */
export function recordsForm<Item>(fields: Fields, options?: RecordFormOptions): Form<readonly Item[] | null> {
	const { json, msgpack, decode } = recordForm<Item>(fields, options);
	const toJson = (value: readonly Item[] | null): Encodable => value?.map(json) ?? null;
	return {
		json: toJson,
		text: (value) => encodeJson(toJson(value)),
		decode: decoders.listOf(decode),
		msgpack: list(msgpack),
	};
}

const raftIndex = plainForm(u64);

/** The last two fields of every record. In protobuf, they form a nested message. */
export const indexFields = {
	createIndex: field("CreateIndex", raftIndex),
	modifyIndex: field("ModifyIndex", raftIndex),
} as const;
