import { type Decoded, type Field, type Fields, field } from "../../lib/hcl/index.ts";

/**
 * A table that describes a block of a configuration file. It has one row for each key, which says how the value is
 * decoded and which property of the layer (the parsed settings) receives it. For example, the row
 * `slow_start: to("slowStartMs", durationMs)` decodes the key `slow_start` as a duration and stores it as
 * `slowStartMs`.
 */
export type Rows<Layer> = Readonly<Record<string, Row<Layer>>>;

type Row<Layer> = { [Name in keyof Layer]-?: { readonly name: Name; readonly field: Field<unknown> } }[keyof Layer];

/** Returns a row that reads a key's value with `as`, and stores it under `name` in the layer. */
export function to<Layer, Name extends keyof Layer>(name: Name, as: Field<NonNullable<Layer[Name]>>): Row<Layer> {
	return { name, field: as } as Row<Layer>;
}

/**
 * Returns the field that decodes a block with these keys. If the block is repeated, the last one is used, as in
 * consul-template.
 */
export function block<Layer>(rows: Rows<Layer>): Field<Layer> {
	const objectField = field.object(toFields(rows));
	return { decode: (entries, path) => toLayer(rows, objectField.decode(entries, path)) };
}

/** Returns the fields of the table, indexed by their keys in the file. */
export function toFields<Layer>(rows: Rows<Layer>): Fields {
	return Object.fromEntries(Object.entries(rows).map(([key, row]) => [key, row.field]));
}

/** Converts decoded values from the keys in the file to the names in the layer. */
export function toLayer<Layer>(rows: Rows<Layer>, decoded: Decoded<Fields>): Layer {
	const layer: Partial<Record<keyof Layer, unknown>> = {};
	for (const [key, value] of Object.entries(decoded)) {
		const row = rows[key];
		if (row !== undefined) layer[row.name] = value;
	}
	return layer as Layer;
}
