/** Helpers that read template values of any Go type, for functions that accept arbitrary values. */
import { compareUtf8 } from "../../lib/json/index.ts";
import {
	anyType,
	type GoType,
	type GoValue,
	goValue,
	isInteger,
	type MapType,
	rawOf,
	type SliceType,
	sortedEntries,
	stringType,
	Typed,
	typeOf,
} from "../gotmpl/index.ts";

/** Returns the elements of a slice; undefined for anything else. */
export function sliceElements(value: GoValue): readonly GoValue[] | undefined {
	const type = sliceTypeOf(value);
	if (type === undefined) return undefined;

	// Lists never change, and these elements are their own values unless one is missing, so they need no copy.
	const items = rawArray(value) ?? [];
	const needsNoWrapping = type.elem === anyType || (type.elem === stringType && !items.includes(null));
	if (needsNoWrapping && !items.includes(undefined)) return items as readonly GoValue[];
	return items.map((raw) => goValue(type.elem, raw));
}

/** Returns the slice type of a value, including named ones such as service tags; undefined for anything else. */
export function sliceTypeOf(value: GoValue): SliceType | undefined {
	const type = typeOf(value);
	return type?.kind === "slice" ? type : undefined;
}

function rawArray(value: GoValue): readonly unknown[] | undefined {
	return (value instanceof Typed ? value.raw : value) as readonly unknown[] | undefined;
}

/** Returns the entries of a map, sorted by key; undefined for anything else. */
export function sortedMapEntries(value: GoValue): [key: GoValue, value: GoValue][] | undefined {
	const type = mapTypeOf(value);
	if (type === undefined) return undefined;

	const entries = sortedEntries(value);
	return type.key.kind === "interface" ? entries.toSorted(([a], [b]) => compareMixedKeys(a, b)) : entries;
}

/** Go's `range` groups keys by their type. This order does not, so that the key `default` follows `80` and `443`. */
function compareMixedKeys(a: GoValue, b: GoValue): number {
	const [numberA, numberB] = [numberValue(a), numberValue(b)];
	if (numberA !== undefined && numberB !== undefined) return Number(numberA) - Number(numberB);
	return compareUtf8(String(a), String(b));
}

/**
 * Returns a map with string keys as a JavaScript Map; undefined for anything else. The result may be the template's own
 * map, and not a copy.
 */
export function textMap(value: GoValue): ReadonlyMap<string, GoValue> | undefined {
	const type = mapTypeOf(value);
	if (type === undefined || (type.key.kind !== "string" && type.key.kind !== "interface")) return undefined;

	const raw = rawOf(value);
	if (raw instanceof Map && type.key === stringType && type.elem === anyType) return raw;
	return new Map(sortedEntries(value).map(([key, item]) => [String(key), item]));
}

/** Returns the map type of a value; undefined for anything else. */
function mapTypeOf(value: GoValue): MapType | undefined {
	const type = typeOf(value);
	return type?.kind === "map" ? type : undefined;
}

/** Returns the value of an integer or float of any type; undefined for anything else. */
export function numberValue(value: GoValue): number | bigint | undefined {
	const kind = typeOf(value)?.kind;
	if (kind === undefined || !(isInteger(kind) || kind === "float64")) return undefined;
	return (value instanceof Typed ? value.raw : value) as number | bigint;
}

/** Returns the value of any string type; undefined for anything else. */
export function stringValue(value: GoValue): string | undefined {
	if (typeof value === "string") return value;
	return value instanceof Typed && value.type.kind === "string" ? String(value.raw) : undefined;
}

/**
 * Returns the field of a struct (or of the struct that a pointer points to), or the value of a key in a map; undefined
 * if it does not exist.
 */
export function fieldValue(value: GoValue, name: string): GoValue {
	const type = structTypeOf(value);
	if (type === undefined) return textMap(value)?.get(name);
	const field = type.fields.get(name);
	if (field === undefined) return undefined;
	const raw = (value as Typed).raw as Readonly<Record<string, unknown>> | undefined;
	return goValue(field.type, raw?.[name]);
}

/** Returns the struct type of a struct or of a pointer to one; undefined for anything else. */
export function structTypeOf(value: GoValue) {
	const type = typeOf(value);
	const target = type?.kind === "pointer" ? type.elem : type;
	return target?.kind === "struct" ? target : undefined;
}

/** Converts a value for use in a list of `any`, where a missing value is nil. */
export function asAny(value: GoValue): GoValue {
	return value === undefined ? null : value;
}

/** Returns the name of the value's type as `%T` prints it. */
export function typeName(value: GoValue): string {
	const type: GoType | undefined = typeOf(value);
	return type?.text ?? "<nil>";
}
