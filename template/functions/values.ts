/** Helpers that read template values of any Go type, for functions that accept arbitrary values. */
import { compareUtf8 } from "../../lib/json/index.ts";
import {
	type GoType,
	type GoValue,
	goValue,
	isInteger,
	type MapType,
	type SliceType,
	Typed,
	typeOf,
} from "../gotmpl/index.ts";

/** Returns the elements of a slice; undefined for anything else. */
export function sliceElements(value: GoValue): GoValue[] | undefined {
	const type = sliceTypeOf(value);
	if (type === undefined) return undefined;
	return (rawArray(value) ?? []).map((raw) => goValue(type.elem, raw));
}

/** Returns the slice type of a value, including named ones such as service tags; undefined for anything else. */
export function sliceTypeOf(value: GoValue): SliceType | undefined {
	const type = typeOf(value);
	return type?.kind === "slice" ? type : undefined;
}

function rawArray(value: GoValue): readonly unknown[] | undefined {
	return (value instanceof Typed ? value.raw : value) as readonly unknown[] | undefined;
}

/**
 * Returns the entries of a map in the sorted order in which Go templates iterate over them; undefined for anything
 * else.
 */
export function sortedMapEntries(value: GoValue): Entry[] | undefined {
	const type = typeOf(value);
	if (type?.kind !== "map") return undefined;
	return [...rawEntries(value)].map((raw) => toEntry(type, raw)).sort(compareEntries);
}

type Entry = [key: GoValue, value: GoValue];

function rawEntries(map: GoValue): Iterable<[unknown, unknown]> {
	const raw = map instanceof Typed ? map.raw : map;
	return raw instanceof Map ? raw : Object.entries((raw ?? {}) as Readonly<Record<string, unknown>>);
}

function toEntry(type: MapType, [key, item]: [unknown, unknown]): Entry {
	return [goValue(type.key, key), goValue(type.elem, item)];
}

function compareEntries(a: Entry, b: Entry): number {
	return compareKeys(a[0], b[0]);
}

/** Compares keys in Go's order: numbers by value, strings by bytes. */
export function compareKeys(a: GoValue, b: GoValue): number {
	const [numberA, numberB] = [numberValue(a), numberValue(b)];
	if (numberA !== undefined && numberB !== undefined) return Number(numberA) - Number(numberB);
	return compareUtf8(String(a), String(b));
}

/** Returns a map with string keys as a JavaScript Map; undefined for anything else. */
export function textMap(value: GoValue): Map<string, GoValue> | undefined {
	const type = mapTypeOf(value);
	if (type === undefined || (type.key.kind !== "string" && type.key.kind !== "interface")) return undefined;
	return new Map((sortedMapEntries(value) ?? []).map(([key, item]) => [String(key), item]));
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
