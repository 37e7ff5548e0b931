/** Accesses the contents of values: elements, entries, fields, and the targets of pointers. */
import { byteLength, sortTexts } from "./bytes.ts";
import { compareKeys } from "./map-order.ts";
import { anyType, type GoType, type SliceType, stringType } from "./types.ts";
import { type GoValue, goValue, rawOf, Typed } from "./values.ts";

/** Returns the raw elements of a slice. */
export function sliceItems(value: GoValue): readonly unknown[] {
	if (value instanceof Typed) return (value.raw as readonly unknown[] | undefined) ?? [];
	return Array.isArray(value) ? value : [];
}

/**
 * Returns the element type of a slice, map or channel, or the type that a pointer points to; `interface {}` for values
 * without a declared type.
 */
export function elementType(value: GoValue): GoType {
	return (value instanceof Typed ? (value.type as Partial<SliceType>).elem : undefined) ?? anyType;
}

/** Returns the type of a map's keys. */
export function keyType(value: GoValue): GoType {
	return value instanceof Typed && value.type.kind === "map" ? value.type.key : stringType;
}

/** Returns an element of a slice; `index` must be within its bounds. */
export function elementAt(value: GoValue, index: number): GoValue {
	return goValue(elementType(value), sliceItems(value)[index]);
}

/** Returns what Go's `len` returns, for the kinds that have a length. */
export function goLength(value: GoValue): number {
	if (typeof value === "string") return byteLength(value);
	if (!(value instanceof Typed)) return value instanceof Map ? value.size : sliceItems(value).length;

	const { kind } = value.type;
	if (kind === "string") return byteLength(value.raw as string);
	if (kind === "map") return mapSize(value.raw as RawMap | undefined);
	// Our channels have no buffer, so their length is always 0.
	return kind === "slice" ? sliceItems(value).length : 0;
}

type RawMap = ReadonlyMap<unknown, unknown> | Readonly<Record<string, unknown>>;

function mapSize(raw: RawMap | undefined): number {
	if (raw === undefined) return 0;
	return raw instanceof Map ? raw.size : Object.keys(raw).length;
}

function rawMap(value: GoValue): RawMap {
	return (rawOf(value) as RawMap | null | undefined) ?? {};
}

/**
 * Returns the element under `key`, which must have the map's key type. Returns undefined if the key is missing. The
 * element is wrapped in an object, because it can itself be undefined.
 */
export function mapElement(value: GoValue, key: GoValue): { readonly found: GoValue } | undefined {
	const raw = rawMap(value);
	const rawKey = key instanceof Typed && keyType(value).kind !== "interface" ? key.raw : key;

	if (!(raw instanceof Map)) {
		const name = String(rawKey);
		return Object.hasOwn(raw, name)
			? { found: goValue(elementType(value), (raw as Readonly<Record<string, unknown>>)[name]) }
			: undefined;
	}

	if (raw.has(rawKey)) return { found: goValue(elementType(value), raw.get(rawKey)) };
	if (!(rawKey instanceof Typed)) return undefined;

	// `Map` compares `Typed` keys by identity, so an equal key has to be searched for.
	for (const [candidate, element] of raw) {
		if (candidate instanceof Typed && candidate.type === rawKey.type && candidate.raw === rawKey.raw) {
			return { found: goValue(elementType(value), element) };
		}
	}
	return undefined;
}

type MapEntry = [key: GoValue, element: GoValue];

/** Returns the keys and elements of a map in the order in which they are stored. */
export function mapEntries(value: GoValue): MapEntry[] {
	const raw = rawMap(value);
	const key = keyType(value);
	const elem = elementType(value);
	const entries: MapEntry[] = [];
	const add = (element: unknown, rawKey: unknown) => entries.push([goValue(key, rawKey), goValue(elem, element)]);

	if (raw instanceof Map) raw.forEach(add);
	else for (const name of Object.keys(raw)) add((raw as Readonly<Record<string, unknown>>)[name], name);
	return entries;
}

/** `Array.prototype.sort` needs longer to start than an insertion sort needs for this many entries. */
const insertedEntriesMax = 8;

/** Returns the keys and elements of a map in the order in which Go prints and visits them. */
export function sortedEntries(value: GoValue): MapEntry[] {
	const raw = rawMap(value);
	if (raw instanceof Map && raw.size > insertedEntriesMax && keyType(value) === stringType) {
		const elem = elementType(value);
		return sortTexts([...raw.keys()]).map((key) => [key, goValue(elem, raw.get(key))]);
	}

	const entries = mapEntries(value);
	if (entries.length > insertedEntriesMax) return entries.sort(compareEntries);

	for (let next = 1; next < entries.length; next++) {
		const entry = entries[next] as MapEntry;
		let at = next;
		for (; at > 0 && compareEntries(entry, entries[at - 1] as MapEntry) < 0; at--)
			entries[at] = entries[at - 1] as MapEntry;
		entries[at] = entry;
	}
	return entries;
}

function compareEntries(a: MapEntry, b: MapEntry): number {
	return compareKeys(a[0], b[0]);
}

/** Returns the fields of a struct in declaration order. */
export function structFields(value: GoValue): readonly (readonly [string, GoValue])[] {
	if (!(value instanceof Typed) || value.type.kind !== "struct") return [];
	const raw = value.raw as Readonly<Record<string, unknown>>;
	return [...value.type.fields.values()].map(({ name, type }) => [name, goValue(type, raw[name])] as const);
}

/** Returns the value that a pointer points to; undefined for the nil pointer. */
export function pointee(value: GoValue): GoValue {
	if (!(value instanceof Typed) || value.type.kind !== "pointer" || value.raw === undefined) return undefined;
	return goValue(value.type.elem, value.raw);
}

/** Returns whether the value is nil: no value, an untyped nil, or the nil of its type. */
export function isNilValue(value: GoValue): boolean {
	if (value === undefined || value === null) return true;
	return value instanceof Typed && value.raw === undefined;
}

/** Follows pointers until the value is not a pointer, or is a nil pointer. */
export function indirect(value: GoValue): GoValue {
	let target = value;
	while (target instanceof Typed && target.type.kind === "pointer" && target.raw !== undefined) {
		target = goValue(target.type.elem, target.raw);
	}
	return target;
}
