import { assert } from "../../lib/errors.ts";
import {
	anyType,
	boolType,
	channelOf,
	complex128Type,
	errorType,
	type FuncType,
	float64Type,
	funcType,
	type GoType,
	int8Type,
	int16Type,
	int32Type,
	int64Type,
	intType,
	mapOf,
	pointerTo,
	sliceOf,
	stringType,
	uint8Type,
	uint16Type,
	uint32Type,
	uint64Type,
	uintType,
	valueType,
} from "./types.ts";

/** The types that can be named in any type expression: Go's predeclared types, and `reflect.Value`. */
const predeclared: ReadonlyMap<string, GoType> = new Map<string, GoType>([
	...[boolType, stringType, float64Type, complex128Type, intType, int8Type, int16Type, int32Type, int64Type].map(
		(type) => [type.text, type] as const,
	),
	...[uintType, uint8Type, uint16Type, uint32Type, uint64Type, errorType, valueType].map(
		(type) => [type.text, type] as const,
	),
	["byte", uint8Type],
	["rune", int32Type],
	["any", anyType],
]);

/** The named types that a type expression can refer to. */
export type NamedTypes = Readonly<Record<string, GoType>>;

/**
 * Parses a type in Go's notation, such as `map[string][]int`, `*dependency.Node` or
 * `func(string, ...any) (string, error)`.
 *
 * Names that Go does not predeclare are looked up in `named`. The input comes from our own code, so a mistake in it
 * fails an assertion.
 */
export function goType(text: string, named: NamedTypes = {}): GoType {
	const reader = { text, at: 0, named };
	const type = readType(reader);
	assert(reader.at === text.length, `type "${text}": unexpected characters at ${reader.at}`);
	return type;
}

/** Parses a function signature; see `goType`. */
export function goSignature(text: string, named: NamedTypes = {}): FuncType {
	const type = goType(text, named);
	assert(type.kind === "func", `"${text}" must be a function signature`);
	return type;
}

type Reader = { readonly text: string; at: number; readonly named: NamedTypes };

function readType(reader: Reader): GoType {
	if (consume(reader, "[]")) return sliceOf(readType(reader));
	if (consume(reader, "*")) return pointerTo(readType(reader));
	if (consume(reader, "<-chan ")) return channelOf(readType(reader));
	if (consume(reader, "interface {}") || consume(reader, "interface{}")) return anyType;
	if (consume(reader, "func(")) return readSignature(reader);
	if (consume(reader, "map[")) {
		const key = readType(reader);
		expect(reader, "]");
		return mapOf(key, readType(reader));
	}

	const name = /^[\w.]+/.exec(reader.text.slice(reader.at))?.[0] ?? "";
	const type = Object.hasOwn(reader.named, name) ? reader.named[name] : predeclared.get(name);
	assert(type !== undefined, `type "${reader.text}": unknown name "${name}" at ${reader.at}`);
	reader.at += name.length;
	return type;
}

/**
 * Reads what follows `func(`. A second result must be `error`. It is not part of the returned type, because our
 * functions throw their errors.
 */
function readSignature(reader: Reader): FuncType {
	const parameters: GoType[] = [];
	let variadic = false;
	while (!consume(reader, ")")) {
		if (parameters.length > 0) expect(reader, ", ");
		assert(!variadic, `type "${reader.text}": only the last parameter can be variadic`);
		variadic = consume(reader, "...");
		parameters.push(readType(reader));
	}

	expect(reader, " ");
	const returnsError = consume(reader, "(");
	const result = readType(reader);
	if (returnsError) expect(reader, ", error)");
	return funcType(parameters, result, { variadic });
}

function consume(reader: Reader, word: string): boolean {
	if (!reader.text.startsWith(word, reader.at)) return false;
	reader.at += word.length;
	return true;
}

function expect(reader: Reader, word: string): void {
	assert(consume(reader, word), `type "${reader.text}": expected "${word}" at ${reader.at}`);
}
