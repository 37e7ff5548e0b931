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
 * Describes how one type of value is encoded: in HTTP responses, in messages between agents, and for gRPC subscribers.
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
	/** Whether only newer versions of Consul have the field. If so, messages between agents omit it when it is empty. */
	readonly isNewer?: boolean;
}

/** One entry in the field table of a record. */
export interface Field<Value> extends FieldOptions<Value> {
	/** The name in the API and in all messages. */
	readonly name: string;
	readonly form: Form<Value>;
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

export function field<Value, const Name extends string>(
	name: Name,
	form: Form<Value>,
	options: FieldOptions<Value> = {},
): RequiredField<Value> & Named<Name> {
	return { name, form, kind: "required", ...options };
}

export function optional<Value, const Name extends string>(
	name: Name,
	form: Form<Value>,
	options: FieldOptions<Value> = {},
): OptionalField<NonNullable<Value>> & Named<Name> {
	// The codec of an optional field reads null as absent (see `recordMsgpack`).
	return { name, form, kind: "optional", ...options } as Field<unknown> as OptionalField<NonNullable<Value>> &
		Named<Name>;
}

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

/** Type-checks the field table of a record and returns it. The table may also contain unused fields. */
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
 * Returns the table unchanged. Fails to compile if the client's type for this response (`lib/api`) has different
 * fields.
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

/** Returns a form that produces its text by encoding the result of `json`. */
export function shapedForm<Value>(
	json: (value: Value) => Encodable,
	extras: Pick<Form<Value>, "decode" | "msgpack">,
): Form<Value> {
	return { json, text: (value) => encodeJson(json(value)), ...extras };
}
