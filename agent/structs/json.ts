import type { Encodable } from "../../lib/json/index.ts";
import type { Fields, Form } from "./fields.ts";

/** A record as the API shows it, with fields in Consul's order. */
export type Struct = Readonly<Record<string, Encodable>>;

/** Three ways to produce the JSON of a record. All yield the same content. */
export interface RecordJson<Item> {
	/** Returns a plain object, for `encodeJson` and for responses that modify some fields. */
	shape(item: Item): Struct;
	/**
	 * Returns an object that computes each field on access. This suits filters, which read only a few. `encodeJson` does
	 * not see these fields.
	 */
	view(item: Item): Struct;
	/**
	 * Returns compact JSON text. This is twice as fast as encoding the shape, because the field names are already
	 * encoded.
	 */
	text(item: Item): string;
}

/** The fields that one record contributes to a response. */
interface Part<Item> {
	readonly columns: readonly Column[];
	readonly selectRecord: (item: Item) => unknown;
}

/** A field of a response, with its name already encoded as JSON. */
interface Column {
	readonly property: string;
	readonly name: string;
	/** The encoded name, followed by a colon. */
	readonly prefix: string;
	/**
	 * `prefix` with a leading comma. It is built with `join`, which yields a flat string. V8 would store a concatenation
	 * as a tree of its parts, which is slower to copy into each response.
	 */
	readonly commaPrefix: string;
	/** `commaPrefix` followed by the encoded empty string. It is cached because many fields are empty. */
	emptyFieldText: string | undefined;
	readonly form: Form<unknown>;
	readonly omits: ((value: unknown) => boolean) | undefined;
	readonly absentAs: unknown;
}

/** Returns the JSON encoders for records with these fields. */
export function recordJson<Item>(fields: Fields): RecordJson<Item> {
	return joinedJson([fields, (item) => item]);
}

/**
 * Returns the JSON encoders for a response that combines several records. Each argument is a field table and a function
 * that selects its record.
 */
export function joinedJson<Item>(
	...sources: readonly (readonly [fields: Fields, selectRecord: (item: Item) => unknown])[]
): RecordJson<Item> {
	const parts: readonly Part<Item>[] = sources.map(([fields, selectRecord]) => ({
		columns: buildColumns(fields),
		selectRecord,
	}));
	const View = createViewClass(parts);

	return {
		view: (item) => new View(item) as unknown as Struct,
		shape(item) {
			const shape: Record<string, Encodable> = {};
			for (const { columns, selectRecord } of parts) {
				const record = selectRecord(item) as Readonly<Record<string, unknown>>;
				for (const column of columns) {
					const value = responseValue(record, column);
					if (value !== undefined) shape[column.name] = column.form.json(value);
				}
			}
			return shape;
		},
		text(item) {
			let text = "";
			for (const { columns, selectRecord } of parts) {
				const record = selectRecord(item) as Readonly<Record<string, unknown>>;
				for (const column of columns) {
					const value = responseValue(record, column);
					if (value === undefined) continue;
					text += text === "" ? column.prefix + column.form.text(value) : encodeWithComma(column, value);
				}
			}
			return `{${text}}`;
		},
	};
}

/** Encodes a field that is not the first of its object, including the comma before it. */
function encodeWithComma(column: Column, value: unknown): string {
	if (value !== "") return column.commaPrefix + column.form.text(value);
	column.emptyFieldText ??= [column.commaPrefix, column.form.text(value)].join("");
	return column.emptyFieldText;
}

/** Returns a class that exposes the fields of a response as getters. */
function createViewClass<Item>(parts: readonly Part<Item>[]): new (item: Item) => object {
	class View {
		readonly item: Item;

		constructor(item: Item) {
			this.item = item;
		}
	}

	for (const { columns, selectRecord } of parts) {
		for (const column of columns) {
			Object.defineProperty(View.prototype, column.name, {
				get(this: View) {
					const value = responseValue(selectRecord(this.item) as Readonly<Record<string, unknown>>, column);
					return value === undefined ? undefined : column.form.json(value);
				},
			});
		}
	}

	return View;
}

/** Returns the value of a field, or undefined if the response omits it. */
function responseValue(record: Readonly<Record<string, unknown>>, { property, omits, absentAs }: Column): unknown {
	const value = record[property];
	if (value === undefined) return absentAs;
	return omits?.(value) === true ? undefined : value;
}

/** Returns a column for each field that can appear in a response. An unused field appears only if it has `absentAs`. */
function buildColumns(fields: Fields): readonly Column[] {
	return Object.entries(fields).flatMap(([property, { name, form, omits, absentAs, kind }]) =>
		kind === "unused" && absentAs === undefined
			? []
			: [
					{
						property,
						name,
						prefix: `"${name}":`,
						commaPrefix: [',"', name, '":'].join(""),
						emptyFieldText: undefined,
						form,
						omits,
						absentAs,
					},
				],
	);
}
