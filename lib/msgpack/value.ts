import type { Steps } from "../async/steps.ts";
import { memberReader, type Readable, readElements, withSteps } from "./read-in-steps.ts";
import { invalid, nestingMax, type Reader, startsArray, startsMap } from "./reader.ts";
import { setMember } from "./set-member.ts";
import type { Writer } from "./writer.ts";

/**
 * A decoded value of unknown type. msgpack's "raw" values are read as bytes, because only the caller knows whether they
 * are text.
 */
export type Value =
	| null
	| boolean
	| number
	| bigint
	| string
	| Uint8Array
	| readonly Value[]
	| { readonly [key: string]: Value };

/** Writes any value: integers as integers, other numbers as float64, and an object's keys in their existing order. */
export function writeValue(writer: Writer, value: Value): void {
	if (value === null) writer.nil();
	else if (typeof value === "boolean") writer.bool(value);
	else if (typeof value === "bigint") writer.integer(value);
	else if (typeof value === "number") {
		if (Number.isSafeInteger(value) && !Object.is(value, -0)) writer.integer(value);
		else writer.float64(value);
	} else if (typeof value === "string") writer.string(value);
	else if (value instanceof Uint8Array) writer.raw(value);
	else if (isList(value)) {
		writer.array(value.length);
		for (const item of value) writeValue(writer, item);
	} else {
		const entries = Object.entries(value);
		writer.map(entries.length);
		for (const [key, item] of entries) {
			writer.string(key);
			writeValue(writer, item);
		}
	}
}

type Members = { [key: string]: Value };

/** Describes how `valueReader` represents the values that it reads. */
export interface ValueShape {
	/** Converts a value that is neither a list nor a map. */
	scalar(value: Value): Value;
	/** Returns the object to which the members of a map are added. */
	newMap(): Members;
	/** Converts a map once all its members have been read. */
	finish?(map: Members): Members;
}

/**
 * Returns a `read` function for values of any type, which also works in steps. It is a chain of readers, one for each
 * level of nesting. The innermost one always throws, which enforces the depth limit without a counter.
 */
export function valueReader(shape: ValueShape): Readable<Value>["read"] {
	let level: Readable<Value> = {
		read(reader) {
			throw invalid(`nested deeper than ${nestingMax}`, reader.offset);
		},
	};
	for (let depth = nestingMax; depth >= 0; depth--) level = createOuterReader(level, shape);
	return level.read;
}

/** Returns a reader for values whose elements and members are read by `inner`. */
function createOuterReader(inner: Readable<Value>, shape: ValueShape): Readable<Value> {
	const read = (reader: Reader): Value => {
		const first = reader.peek();
		if (startsArray(first)) {
			const items: Value[] = [];
			for (let left = reader.array() ?? 0; left > 0; left--) items.push(inner.read(reader));
			return items;
		}

		if (!startsMap(first)) return shape.scalar(readScalar(reader, first));
		const map = shape.newMap();
		for (let left = reader.map() ?? 0; left > 0; left--) setMember(map, reader.string(), inner.read(reader));
		return shape.finish?.(map) ?? map;
	};

	return withSteps({ read }, function* (reader): Steps<Value> {
		const first = reader.peek();
		if (startsArray(first)) {
			const items: Value[] = [];
			yield* readElements(reader, reader.array() ?? 0, inner, (item) => items.push(item));
			return items;
		}

		if (!startsMap(first)) return read(reader);
		const map = shape.newMap();
		yield* readElements(reader, reader.map() ?? 0, memberReader(inner), ([key, item]) => setMember(map, key, item));
		return shape.finish?.(map) ?? map;
	});
}

/**
 * Reads any value. Integers beyond 2^53 are bigint, raw values are views into the buffer, and maps are objects without
 * a prototype.
 */
export const readValue = valueReader({ scalar: (value) => value, newMap: () => Object.create(null) });

function readScalar(reader: Reader, first: number): Value {
	if (reader.takeNil()) return null;
	if (first === 0xc2 || first === 0xc3) return reader.bool();
	if (first === 0xca || first === 0xcb) return reader.float();

	const isInteger = first < 0x80 || first >= 0xe0 || (first >= 0xcc && first <= 0xd3);
	if (isInteger) {
		const exact = reader.bigInteger();
		const value = Number(exact);
		return Number.isSafeInteger(value) ? value : exact;
	}
	return reader.bytes();
}

function isList(value: readonly Value[] | { readonly [key: string]: Value }): value is readonly Value[] {
	return Array.isArray(value);
}
