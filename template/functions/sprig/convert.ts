/** The lenient conversions behind sprig's functions, which accept anything that looks like a number or a string. */
import { type GoValue, goLength, kindOf, plainText, Typed, walkable } from "../../gotmpl/index.ts";
import { numberValue, sliceElements, sortedMapEntries, stringValue, structTypeOf, typeName } from "../values.ts";

/** Implements sprig's `strval`: returns a string unchanged, and formats other values with `%v`. */
export function textValue(value: GoValue): string {
	return stringValue(value) ?? plainText(value);
}

/** Implements sprig's `toInt64`: converts numbers, booleans and numeric strings. Everything else becomes 0. */
export function int64Value(value: GoValue): bigint {
	const number = numberValue(value);
	if (number !== undefined) {
		if (typeof number === "bigint") return BigInt.asIntN(64, number);
		// As in Go, a float that does not fit in an int64 becomes the smallest int64.
		return Math.abs(number) < 2 ** 63 ? BigInt(Math.trunc(number)) : -(2n ** 63n);
	}

	if (value === true) return 1n;
	// Accepts decimal, hexadecimal, octal and binary integers, with an optional zero fraction such as ".0".
	const text = stringValue(value)?.replace(/\.0*$/, "");
	if (text === undefined || !/^[+-]?(?:0[xX][0-9a-fA-F]+|0[oO]?[0-7]*|0[bB][01]+|[1-9]\d*)$/.test(text)) return 0n;

	// In Go, a leading zero means octal, which JavaScript writes as "0o".
	const digits = text.replace(/^[+-]/, "").replace(/^0(?=[0-7])/, "0o");
	const magnitude = BigInt(digits === "" ? 0 : digits);
	return BigInt.asIntN(64, text.startsWith("-") ? -magnitude : magnitude);
}

/** Like `int64Value`, but returns a JavaScript number, for use as a count or an index. */
export function countValue(value: GoValue): number {
	return Number(int64Value(value));
}

/** Implements sprig's `toFloat64`: converts numbers, booleans and numeric strings. Everything else becomes 0. */
export function floatValue(value: GoValue): number {
	const number = numberValue(value);
	if (number !== undefined) return Number(number);
	if (value === true) return 1;

	const parsed = Number(stringValue(value)?.trim() || "0");
	return Number.isNaN(parsed) ? 0 : parsed;
}

/** Returns the length of a list. For any other value, it throws an error that names the `operation`. */
export function listLength(value: GoValue, operation: string): number {
	if (kindOf(value) !== "slice") throw new Error(`Cannot ${operation} on type ${kindName(value)}`);
	return goLength(value);
}

/** Returns the elements of a list, or throws like `listLength`. */
export function listValue(value: GoValue, operation: string): readonly GoValue[] {
	return listLength(value, operation) === 0 ? [] : (sliceElements(value) ?? []);
}

/**
 * Implements `strslice`: returns the elements of a list as strings, skipping nil elements. Nil becomes an empty list,
 * and any other value that is not a list becomes a list with one element.
 */
export function textList(value: GoValue): string[] {
	if (value === null || value === undefined) return [];
	const elements = sliceElements(value);
	if (elements === undefined) return [textValue(value)];
	return (elements.includes(null) ? elements.filter((element) => element !== null) : elements).map(textValue);
}

/**
 * Implements `empty`: returns whether a value is the zero value of its kind or has no elements; structs are never
 * empty.
 */
export function isEmpty(value: GoValue): boolean {
	if (typeof value === "string") return value === "";
	if (value === undefined || value === null || value === false) return true;

	const number = numberValue(value);
	if (number !== undefined) return Number(number) === 0;

	const kind = kindOf(value);
	if (kind === "slice" || kind === "map") return goLength(value) === 0;

	if (structTypeOf(value) !== undefined) return kind === "pointer" && (value as Typed).raw === undefined;
	return stringValue(value) === "" || (value instanceof Typed && value.raw === false);
}

/** Returns the name of a value's kind as Go's `reflect.Kind` prints it. */
export function kindName(value: GoValue): string {
	const kind = kindOf(value);
	return kind === "pointer" ? "ptr" : kind;
}

/** Implements Go's `reflect.DeepEqual`: values are equal if they have the same type and content. */
export function deepEqual(a: GoValue, b: GoValue): boolean {
	return areEqual(walkable(a), b);
}

function areEqual(a: GoValue, b: GoValue): boolean {
	if (typeof a === "string") return a === b;
	if (typeName(a) !== typeName(b)) return false;

	const [listA, listB] = [sliceElements(a), sliceElements(b)];
	if (listA !== undefined && listB !== undefined) {
		return listA.length === listB.length && listA.every((item, at) => areEqual(item, listB[at]));
	}

	const [entriesA, entriesB] = [sortedMapEntries(a), sortedMapEntries(b)];
	if (entriesA !== undefined && entriesB !== undefined) {
		return (
			entriesA.length === entriesB.length &&
			entriesA.every(([key, item], at) => areEqual(key, entriesB[at]?.[0]) && areEqual(item, entriesB[at]?.[1]))
		);
	}

	const [numberA, numberB] = [numberValue(a), numberValue(b)];
	// biome-ignore lint/suspicious/noDoubleEquals: 1n == 1
	if (numberA !== undefined && numberB !== undefined) return numberA == numberB;
	return a === b || textValue(a) === textValue(b);
}

/** Returns a text that is the same for values that are `deepEqual`, and rarely for others. */
export function fingerprint(value: GoValue): string {
	const parts = sliceElements(value) ?? sortedMapEntries(value);
	return parts === undefined ? String(numberValue(value) ?? textValue(value)) : `[${parts.map(fingerprint).join(" ")}]`;
}
