/**
 * The values that templates see.
 *
 * Most are ordinary JavaScript values, each of which represents one Go type:
 *
 * | JavaScript | Go |
 * |---|---|
 * | `undefined` | no value at all (a missing map key; prints `<no value>`) |
 * | `null` | nil of type `interface {}` |
 * | `boolean`, `string` | `bool`, `string` (bytes that are not UTF-8 are lone surrogates, see `bytes.ts`) |
 * | `number` that is a safe integer, `bigint` | `int` |
 * | any other `number` | `float64` |
 * | array | `[]interface {}` |
 * | `Map` with string keys | `map[string]interface {}` |
 *
 * All other values are a `Typed`: a Go type and the plain data that it describes ("raw"). Raw data contains no
 * wrappers, because the types of elements and fields are known from the outer type when they are read. So API responses
 * can be passed on unchanged.
 *
 * | kind of type | raw |
 * |---|---|
 * | bool, string | boolean, string |
 * | integers | number, or bigint if it is not a safe integer |
 * | float64, complex128 | number, `[real, imaginary]` |
 * | slice | array of raw elements |
 * | map | `Map` from raw keys, or a plain object, to raw elements |
 * | struct | plain object with the fields (a missing one is the zero value) |
 * | pointer | raw data of its target |
 * | func | JavaScript function from raw arguments to a raw result; an iterator returns an iterable |
 * | chan | iterable of raw elements |
 * | interface | any value of this table (`GoValue`) |
 *
 * `undefined` and `null` as raw data are the zero value of the type: `""`, `0`, nil. Templates never change values,
 * except for maps through functions such as `sprig_set`.
 */
import { assert } from "../../lib/errors.ts";
import { goSignature, type NamedTypes } from "./type-text.ts";
import {
	anyType,
	boolType,
	channelOf,
	type FuncType,
	float64Type,
	type GoKind,
	type GoMethod,
	type GoType,
	intType,
	isInteger,
	iteratorType,
	mapOf,
	pointerTo,
	type StructType,
	sliceOf,
	stringType,
} from "./types.ts";

/** A value with an explicit Go type. Create one with `goValue` or one of the constructors below. */
export class Typed {
	readonly type: GoType;
	readonly raw: unknown;

	constructor(type: GoType, raw: unknown) {
		this.type = type;
		this.raw = raw;
	}
}

/** Any value that a template can use. */
export type GoValue =
	| undefined
	| null
	| boolean
	| number
	| bigint
	| string
	| readonly GoValue[]
	| ReadonlyMap<string, GoValue>
	| Typed;

/** A function that templates can call: a `Typed` whose type is a `FuncType`. */
export type GoFunction = Typed & { readonly type: FuncType };

export const anySliceType = sliceOf(anyType);
const anyMapType = mapOf(stringType, anyType);

/**
 * Wraps raw data in its type; the inverse of `rawOf`. Returns a plain JavaScript value if that already represents the
 * type.
 */
export function goValue(type: GoType, raw: unknown): GoValue {
	switch (type) {
		case anyType:
			return raw === undefined ? null : (raw as GoValue);
		case stringType:
			return (raw as string | null | undefined) ?? "";
		case boolType:
			return (raw as boolean | null | undefined) ?? false;
		case intType:
			return normalizeInteger((raw as number | bigint | null | undefined) ?? 0);
		default:
			return type.kind === "interface" ? ((raw as GoValue) ?? null) : new Typed(type, raw ?? zeroRaw(type.kind));
	}
}

/** Returns the raw zero value of a kind; undefined if that is nil. */
function zeroRaw(kind: GoKind): unknown {
	if (isInteger(kind) || kind === "float64") return 0;
	if (kind === "string") return "";
	if (kind === "bool") return false;
	if (kind === "complex128") return [0, 0];
	return kind === "struct" ? {} : undefined;
}

/** Returns the raw data of a value. This is what a template function receives for a parameter of that type. */
export function rawOf(value: GoValue): unknown {
	return value instanceof Typed ? value.raw : value;
}

/** Returns the dynamic type of a value; undefined for nil and for no value. */
export function typeOf(value: GoValue): GoType | undefined {
	if (typeof value === "object") {
		if (value === null) return undefined;
		if (value instanceof Typed) return value.type;
		return Array.isArray(value) ? anySliceType : anyMapType;
	}

	if (typeof value === "string") return stringType;
	if (typeof value === "number") return Number.isSafeInteger(value) ? intType : float64Type;
	if (typeof value === "boolean") return boolType;
	return typeof value === "bigint" ? intType : undefined;
}

/** Returns the kind of a value's type; `invalid` for nil and for no value. */
export function kindOf(value: GoValue): GoKind | "invalid" {
	return typeOf(value)?.kind ?? "invalid";
}

/** Returns the name of the value's type as `%T` prints it; `<nil>` for nil. */
export function typeText(value: GoValue): string {
	return typeOf(value)?.text ?? "<nil>";
}

/** Normalizes an integer: a bigint becomes a number if it is a safe integer. */
export function normalizeInteger(value: number | bigint): number | bigint {
	if (typeof value === "number") return value;
	return value >= Number.MIN_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER ? Number(value) : value;
}

/** Creates an `int`. A safe integer is already an `int`, so this is only needed for bigints. */
export function goInt(value: number | bigint): GoValue {
	return normalizeInteger(value);
}

/** Creates an integer of another type, such as `int64Type` or `uint8Type`. */
export function goInteger(type: GoType, value: number | bigint): GoValue {
	assert(isInteger(type.kind), `${type.text} is not an integer type`);
	return goValue(type, normalizeInteger(value));
}

/** Creates a `float64`. A value without a fraction is wrapped in a `Typed`, because a plain `1` would be an int. */
export function goFloat(value: number): GoValue {
	return Number.isSafeInteger(value) ? new Typed(float64Type, value) : value;
}

/** Creates a `[]ELEM` from raw elements. */
export function goSlice(elem: GoType, items: readonly unknown[]): GoValue {
	return goValue(sliceOf(elem), items);
}

/** Creates a `map[KEY]ELEM` from raw keys and elements. */
export function goMap(
	key: GoType,
	elem: GoType,
	entries: ReadonlyMap<unknown, unknown> | Readonly<Record<string, unknown>>,
): GoValue {
	return goValue(mapOf(key, elem), entries);
}

/** Creates a struct of `type` from raw fields. */
export function goStruct(type: StructType, fields: Readonly<Record<string, unknown>>): GoValue {
	return goValue(type, fields);
}

/** Creates a pointer to a value of `elem`; with `undefined` it is the nil pointer. */
export function goPointer(elem: GoType, target: unknown): GoValue {
	return goValue(pointerTo(elem), target);
}

/**
 * Creates a template function from a Go signature: `goFunc("func(string, ...int) string", (s, ...n) => ...)`.
 *
 * `call` receives raw arguments that have been checked against the signature, and returns a raw result, so it is
 * written in plain JavaScript: a `[]string` parameter is an array of strings, an `int64` is a number (or a bigint
 * beyond 2^53), and an `any` is a `GoValue`. To fail, it throws. The template error then says
 * `error calling NAME: MESSAGE` and has the thrown error as its `cause`.
 */
export function goFunc(
	signature: string | FuncType,
	call: (...raw: never[]) => unknown,
	named: NamedTypes = {},
): GoFunction {
	const type = typeof signature === "string" ? goSignature(signature, named) : signature;
	return new Typed(type, call) as GoFunction;
}

/**
 * Creates a method for `structType` or `namedType`. It works like `goFunc`, but `call` receives the raw receiver as its
 * first argument.
 */
export function goMethod(
	signature: string | FuncType,
	call: (...receiverAndRaw: never[]) => unknown,
	named: NamedTypes = {},
): GoMethod {
	return { type: typeof signature === "string" ? goSignature(signature, named) : signature, call };
}

/** Creates a channel from which `range` receives raw elements until `source` ends. */
export function goChannel(elem: GoType, source: Iterable<unknown>): GoValue {
	return goValue(channelOf(elem), source);
}

/** Creates an iterator (`iter.Seq[ELEM]`) of raw elements. */
export function goIterator(elem: GoType, iterate: () => Iterable<unknown>): GoValue {
	return goValue(iteratorType(elem), iterate);
}

/** Creates an iterator of pairs (`iter.Seq2[KEY,ELEM]`). */
export function goPairIterator(
	key: GoType,
	elem: GoType,
	iterate: () => Iterable<readonly [unknown, unknown]>,
): GoValue {
	return goValue(iteratorType(key, elem), iterate);
}
