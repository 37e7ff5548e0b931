import { type Decoder, type Encodable, encodeJson } from "../../lib/json/index.ts";
import type { Codec } from "../../lib/msgpack/index.ts";

/** The type of a field that a filter (`?filter=`) can select. */
export type SelectorType =
	| "string"
	| "int"
	| "bool"
	| { readonly list: "string" | { readonly fields: Selectors } }
	| { readonly map: SelectorType }
	| { readonly fields: Selectors };

/** Maps the API name of each field to its type. */
export type Selectors = Readonly<Record<string, SelectorType>>;

/**
 * Describes how one type of value is encoded in each format: JSON for HTTP responses, msgpack for messages between
 * agents, and protobuf for gRPC subscribers.
 *
 * A record type has a field table, which assigns an API name and a form to each of its properties, for example
 * `{ port: field("Port", integer) }`. All encoders and decoders of the record are derived from that table.
 */
export interface Form<Value> {
	/** Returns the value as it appears in JSON responses. */
	json(value: Value): Encodable;
	/** Returns the same text as `encodeJson(json(value))`, but may be faster. */
	text(value: Value): string;
	/** Reads the value from the JSON of a request. Without a decoder, the field is accepted and ignored. */
	readonly decode?: Decoder<Value> | undefined;
	readonly msgpack: Codec<Value>;
	/** The protobuf type, with a conversion function if the value cannot be passed as it is. */
	readonly protobuf?: { readonly type: string; convert?(value: Value): unknown };
	/** The type that filters see. If it is absent, filters cannot select the field. */
	readonly selector?: SelectorType;
}

interface FieldOptions<Value> {
	/** The protobuf field number. A field without one is left out of protobuf messages. */
	readonly protobuf?: number;
	/** Returns whether JSON responses omit the field. By default, they omit only absent values. */
	omits?(value: Value): boolean;
	/** JSON responses show this in place of an absent value, instead of omitting the field. */
	readonly absentAs?: Value;
	/**
	 * Whether the field was added after Consul 1.14. Messages between agents put such a field last, and omit it when it
	 * is empty. Filters cannot select it.
	 */
	readonly isNewer?: boolean;
}

/** One entry in the field table of a record. */
export interface Field<Value> extends FieldOptions<Value> {
	/** The name in the API and in all messages. */
	readonly name: string;
	readonly form: Form<Value>;
	/**
	 * How the record stores the field: always (`required`), only if it is not empty (`optional`), or never (`unused`).
	 * Unused fields exist only because Consul's structs have them.
	 */
	readonly kind: "required" | "optional" | "unused";
}

/** Keeps the field's name as a literal type, for `matchApiType`. */
interface Named<Name extends string> {
	readonly name: Name;
}

interface RequiredField<Value> extends Field<Value> {
	readonly kind: "required";
}

/** A field that is absent from the record if its value is empty. */
interface OptionalField<Value> extends Field<Value | undefined> {
	readonly kind: "optional";
}

/**
 * A field that the record does not have. Messages carry its zero value, and responses show it only if `absentAs` is
 * set.
 */
interface UnusedField extends Field<unknown> {
	readonly kind: "unused";
}

/** Declares a field that every record has. */
export function field<Value, const Name extends string>(
	name: Name,
	form: Form<Value>,
	options: FieldOptions<Value> = {},
): RequiredField<Value> & Named<Name> {
	return { name, form, kind: "required", ...options };
}

/** Declares a field that is absent from the record if its value is empty. */
export function optional<Value, const Name extends string>(
	name: Name,
	form: Form<Value>,
	options: FieldOptions<Value> = {},
): OptionalField<NonNullable<Value>> & Named<Name> {
	// The cast is safe because the codec of an optional field reads null as absent (see `recordMsgpack`).
	return { name, form, kind: "optional", ...options } as Field<unknown> as OptionalField<NonNullable<Value>> &
		Named<Name>;
}

/** Declares a field that Consul's struct has, but that disco's record does not store. */
export function unused<Value>(name: string, form: Form<Value>, options: FieldOptions<Value> = {}): UnusedField {
	return { name, form, kind: "unused", ...options } as Field<unknown> as UnusedField;
}

/** The fields of a record, in response order. The compiler rejects a table that is missing a field of the record. */
export type FieldsOf<Item> = {
	readonly [Name in keyof Item]-?: object extends Pick<Item, Name>
		? OptionalField<Exclude<Item[Name], undefined>>
		: RequiredField<Item[Name]>;
};

export type Fields = Readonly<Record<string, Field<unknown>>>;

/**
 * Returns a function that type-checks the field table of `Item` and returns it unchanged. The table may also contain
 * unused fields. Two calls are needed so that the caller can specify `Item` while the table's type is inferred.
 */
export function defineFields<Item>() {
	return <Table extends Fields>(
		fields: Table & FieldsOf<Item> & { readonly [Name in Exclude<keyof Table, keyof Item>]: UnusedField },
	): Table => fields;
}

/** The names of the fields that appear in responses. */
type ResponseFieldNames<Table extends Fields> = {
	[Key in keyof Table]: Table[Key]["kind"] extends "unused" ? never : Table[Key]["name"];
}[keyof Table];

/**
 * Returns a function that returns a field table unchanged. The call fails to compile unless the table has the same
 * field names as `Response`, the type that clients use for this response (`protocol/api`).
 */
export function matchApiType<Response>() {
	return <Table extends Fields>(
		table: Table & {
			readonly [Name in Exclude<
				ResponseFieldNames<Table>,
				keyof Response
			> as `${Name} is not in the clients' type`]: never;
		} & {
			readonly [Name in Exclude<
				keyof Response & string,
				ResponseFieldNames<Table>
			> as `${Name} is only in the clients' type`]: never;
		},
	): Table => table;
}

/** Returns a form whose values are the same in records, JSON and protobuf. */
export function plainForm<Value extends Encodable>(
	msgpack: Codec<Value>,
	extras: Pick<Form<Value>, "decode" | "protobuf" | "selector"> = {},
): Form<Value> {
	return { json: (value) => value, text: encodeJson, msgpack, ...extras };
}

/** Returns a form whose values must be converted for JSON responses. `json` does the conversion. */
export function shapedForm<Value>(
	json: (value: Value) => Encodable,
	extras: Pick<Form<Value>, "decode" | "msgpack">,
): Form<Value> {
	return { json, text: (value) => encodeJson(json(value)), ...extras };
}
