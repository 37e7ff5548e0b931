import { anything, type Decoder, objectOf, schemaOf, withSchema } from "../../lib/json/index.ts";
import type { Fields } from "./fields.ts";

interface InputOptions {
	/** Additional field names that requests may contain. */
	readonly accepts?: readonly string[] | undefined;
	readonly ignoreUnknown?: boolean;
}

/**
 * Returns a decoder for a record in a request. The result contains only the fields that were sent, in table order.
 * Clients may send back anything that they received in a response, so fields without a decoder are accepted and
 * ignored.
 */
export function recordDecoder<Item>(
	fields: Fields,
	{ accepts = [], ignoreUnknown = false }: InputOptions = {},
): Decoder<Partial<Item>> {
	const columns = Object.entries(fields).map(([property, { name, form, kind }]) => ({
		property,
		name,
		decode: kind === "unused" ? undefined : form.decode,
	}));

	const decoders = [
		...columns.map(({ name, decode = anything }) => [name, decode]),
		...accepts.map((name) => [name, anything]),
	];
	const decodeObject = objectOf(Object.fromEntries(decoders) as Readonly<Record<string, Decoder<unknown>>>, {
		ignoreUnknown,
	});

	return withSchema(schemaOf(decodeObject), (value, field) => {
		const received = decodeObject(value, field);
		const decoded: Record<string, unknown> = {};
		for (const { property, name, decode } of columns) {
			if (decode !== undefined && received[name] !== undefined) decoded[property] = received[name];
		}
		return decoded as Partial<Item>;
	});
}

/** Returns a decoder that fills in missing fields from `zero`. */
export function withZeroDefaults<Item>(decode: Decoder<Partial<Item>>, zero: Item): Decoder<Item> {
	return withSchema(schemaOf(decode), (value, field) => ({ ...zero, ...decode(value, field) }));
}
