import { type Codec, encode, type LongValues, string } from "./codec.ts";
import { readInSteps, withSteps } from "./read-in-steps.ts";
import { type Reader, startsArray } from "./reader.ts";
import type { Writer } from "./writer.ts";

/** A struct field whose property name in the value may differ from its name in the message. */
export interface StructField {
	/** The name in the message. */
	readonly name: string;
	readonly codec: Codec<unknown>;
	/** The value's property, or undefined for a field that is always written as zero and ignored on reading. */
	readonly property: string | undefined;
}

type StructValue<Fields> = { readonly [Name in keyof Fields]: Fields[Name] extends Codec<infer T> ? T : never };

/**
 * Returns the codec of a struct, which is written as a map with sorted keys. List the fields in the order in which
 * Consul's Go struct declares them, because a struct can also arrive as an array in that order. Unknown fields are
 * ignored, and missing ones get their zero value.
 */
export function struct<Fields extends { readonly [name: string]: Codec<unknown> }>(
	fields: Fields,
): Codec<StructValue<Fields>> {
	return mappedStruct(Object.entries(fields).map(([name, codec]) => ({ name, codec, property: name })));
}

/**
 * Like `struct`, but for values whose property names differ from the field names. On reading, a property is omitted if
 * its codec returns undefined.
 */
export function mappedStruct<T>(declared: readonly StructField[]): Codec<T> {
	const sorted = [...declared].sort((a, b) => (a.name < b.name ? -1 : 1));
	const byName = new Map(declared.map((field) => [field.name, field]));

	// Peers normally write the fields in sorted order too, so `read` can recognize each name by comparing bytes, without
	// decoding it.
	const expected: readonly ExpectedField[] = sorted.map((field) => ({ field, name: encode(string, field.name) }));
	const mayOmit = sorted.some((field) => field.codec.omits !== undefined);
	const zero = Object.freeze(buildZeroValue(declared));

	/** Writes the number of fields, and returns whether any are omitted. */
	const writeHeader = (writer: Writer, record: Readonly<Record<string, unknown>>): boolean => {
		let count = sorted.length;
		if (mayOmit) for (const field of sorted) if (field.codec.omits?.(fieldValue(record, field)) === true) count--;
		writer.map(count);
		return count < sorted.length;
	};

	const longFields = sorted.filter((field) => field.codec.long !== undefined);
	const long: LongValues<T> = {
		isLong: (value) =>
			longFields.some((field) =>
				field.codec.long?.isLong(fieldValue(value as Readonly<Record<string, unknown>>, field)),
			),
		*write(writer, value) {
			const record = value as Readonly<Record<string, unknown>>;
			const omitsSome = writeHeader(writer, record);

			for (const field of sorted) {
				const member = fieldValue(record, field);
				if (omitsSome && field.codec.omits?.(member) === true) continue;
				writer.string(field.name);
				if (field.codec.long?.isLong(member) === true) yield* field.codec.long.write(writer, member);
				else field.codec.write(writer, member);
			}
		},
	};

	const codec: Codec<T> = {
		zero: zero as T,
		write: (writer, value) => {
			const record = value as Readonly<Record<string, unknown>>;
			const omitsSome = writeHeader(writer, record);

			for (const field of sorted) {
				const member = fieldValue(record, field);
				if (omitsSome && field.codec.omits?.(member) === true) continue;
				writer.string(field.name);
				field.codec.write(writer, member);
			}
		},
		...(longFields.length === 0 ? {} : { long }),
		read: (reader) => {
			const value: Record<string, unknown> = { ...zero };
			if (reader.takeNil()) return value as T;

			if (startsArray(reader.peek())) {
				const count = reader.array() ?? 0;
				for (let at = 0; at < count; at++) readField(reader, value, declared[at]);
			} else {
				const count = reader.map() ?? 0;

				// Match the names against `expected` in order, skipping omitted fields. Once that list is exhausted, because of
				// an unknown name or a different order, decode the remaining names and look them up.
				let next = 0;
				for (let at = 0; at < count; at++) {
					while (next < expected.length && !reader.takeBytes((expected[next] as ExpectedField).name)) next++;
					const field = expected[next++]?.field ?? byName.get(reader.string());
					readField(reader, value, field);
				}
			}
			return value as T;
		},
	};

	return withSteps(codec, function* (reader) {
		const value: Record<string, unknown> = { ...zero };
		const isList = startsArray(reader.peek());
		const count = (isList ? reader.array() : reader.map()) ?? 0;

		for (let at = 0; at < count; at++) {
			const field = isList ? declared[at] : byName.get(reader.string());
			if (field === undefined) yield* reader.skipInSteps();
			else storeField(value, field, reader.takeNil() ? field.codec.zero : yield* readInSteps(field.codec, reader));

			// Only a message with many unknown or repeated fields gets this far. Pause, because it may have any number of
			// them.
			if (at > declared.length) yield;
		}
		return value as T;
	});
}

interface ExpectedField {
	readonly field: StructField;
	/** The encoded name. */
	readonly name: Uint8Array;
}

function buildZeroValue(fields: readonly StructField[]): Record<string, unknown> {
	const zero: Record<string, unknown> = {};
	for (const { property, codec } of fields) {
		if (property !== undefined && codec.zero !== undefined) zero[property] = codec.zero;
	}
	return zero;
}

function fieldValue(value: Readonly<Record<string, unknown>>, { property, codec }: StructField): unknown {
	return property === undefined ? codec.zero : value[property];
}

function readField(reader: Reader, value: Record<string, unknown>, field: StructField | undefined): void {
	if (field === undefined) {
		reader.skip();
		return;
	}
	storeField(value, field, reader.takeNil() ? field.codec.zero : field.codec.read(reader));
}

function storeField(value: Record<string, unknown>, { property }: StructField, member: unknown): void {
	if (property !== undefined && member !== undefined) value[property] = member;
}
