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

/** The types of fields by their names in the API. */
export type Selectors = Readonly<Record<string, SelectorType>>;

/** The forms of one type of values: in answers of the HTTP API, in messages between agents, and for subscribers (gRPC). */
export interface Form<Value> {
	/** Returns the value as answers in JSON have it. */
	json(value: Value): Encodable;
	/** Returns `encodeJson(json(value))`, if possible in a faster way. */
	text(value: Value): string;
	/** Reads the value from the JSON of a request. Without a decoder, the field is accepted and ignored. */
	readonly decode?: Decoder<Value> | undefined;
	readonly msgpack: Codec<Value>;
	/** The type in protobuf messages, and the conversion if the value cannot be passed as it is. */
	readonly protobuf?: { readonly type: string; convert?(value: Value): unknown };
	/** The type for filters. Without one, they cannot select the field. */
	readonly selector?: SelectorType;
}

interface FieldOptions<Value> {
	/** The number of the field in protobuf messages. Without a number, they do not have the field. */
	readonly protobuf?: number;
	/** Returns whether answers in JSON omit the field. By default, they omit only absent values. */
	omits?(value: Value): boolean;
	/** Answers in JSON show this for an absent value, instead of omitting the field. */
	readonly absentAs?: Value;
	/** Only newer versions of Consul know the field: messages between agents omit it when it is empty. */
	readonly isNewer?: boolean;
}

/** One line in the table of a record. */
export interface Field<Value> extends FieldOptions<Value> {
	/** The name in the API and in all messages. */
	readonly name: string;
	readonly form: Form<Value>;
	readonly kind: "required" | "optional" | "unused";
}

/** Lets the compiler know the name, for `shownAs`. */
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

/** A field that the record does not have: messages have its zero value. Answers show it only if it has `absentAs`. */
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
	// The codec of an optional field reads null as absent (`msgpackOf`).
	return { name, form, kind: "optional", ...options } as Field<unknown> as OptionalField<NonNullable<Value>> &
		Named<Name>;
}

export function unused<Value>(name: string, form: Form<Value>, options: FieldOptions<Value> = {}): UnusedField {
	return { name, form, kind: "unused", ...options } as Field<unknown> as UnusedField;
}

/** The fields of a record in the order of the answers. The compiler refuses a table that lacks a field of the record. */
export type FieldsOf<Item> = {
	readonly [Name in keyof Item]-?: object extends Pick<Item, Name>
		? OptionalField<Exclude<Item[Name], undefined>>
		: RequiredField<Item[Name]>;
};

export type Fields = Readonly<Record<string, Field<unknown>>>;

/** Returns the table of a record. It may have unused fields besides those of the record. */
export function fieldsOf<Item>() {
	return <Table extends Fields>(
		fields: Table & FieldsOf<Item> & { readonly [Name in Exclude<keyof Table, keyof Item>]: UnusedField },
	): Table => fields;
}

/** The names of the fields that answers show. */
type ShownNames<Table extends Fields> = {
	[Key in keyof Table]: Table[Key]["kind"] extends "unused" ? never : Table[Key]["name"];
}[keyof Table];

/** Returns the table. It does not compile if the type that clients have for this answer (`lib/api`) has other fields. */
export function shownAs<Response>() {
	return <Table extends Fields>(
		table: Table & {
			readonly [Name in Exclude<ShownNames<Table>, keyof Response> as `${Name} is not in the clients' type`]: never;
		} & {
			readonly [Name in Exclude<
				keyof Response & string,
				ShownNames<Table>
			> as `${Name} is only in the clients' type`]: never;
		},
	): Table => table;
}

/** Returns a form whose values are the same in records, JSON and protobuf. */
export function plainForm<Value extends Encodable>(
	msgpack: Codec<Value>,
	more: Pick<Form<Value>, "decode" | "protobuf" | "selector"> = {},
): Form<Value> {
	return { json: (value) => value, text: encodeJson, msgpack, ...more };
}

/** Returns a form whose text is that of its JSON value. */
export function shapedForm<Value>(
	json: (value: Value) => Encodable,
	more: Pick<Form<Value>, "decode" | "msgpack">,
): Form<Value> {
	return { json, text: (value) => encodeJson(json(value)), ...more };
}
