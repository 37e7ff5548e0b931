import { builtins, byteLength, type GoValue, goFunc, kindOf, Typed, walkable } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import {
	fieldValue,
	numberValue,
	sliceElements,
	sortedMapEntries,
	stringValue,
	structTypeOf,
	typeName,
} from "./values.ts";

/**
 * Functions that print values with their types, in the format of the go-spew library. Pointer addresses are omitted,
 * because our values have none.
 */
export const spewFunctions: FunctionFamily = {
	spew_dump: goFunc("func(...any) string", (...values: GoValue[]) => print(dumpAll(values))),
	spew_sdump: goFunc("func(...any) string", (...values: GoValue[]) => dumpAll(values)),
	spew_printf: goFunc("func(string, ...any) string", (format: string, ...values: GoValue[]) =>
		print(sprintf(format, values)),
	),
	spew_sprintf: goFunc("func(string, ...any) string", (format: string, ...values: GoValue[]) =>
		sprintf(format, values),
	),
};

function print(text: string): string {
	process.stdout.write(text);
	return "";
}

/**
 * Formats like Go's `printf`. go-spew's version differs from it only in printing the addresses of pointers for `%v` and
 * `%+v`, so it needs no separate implementation.
 */
function sprintf(format: string, values: readonly GoValue[]): string {
	const printf = builtins.get("printf")?.raw as (format: string, ...values: GoValue[]) => string;
	return printf(format, ...values);
}

function dumpAll(values: readonly GoValue[]): string {
	for (const value of values) walkable(value);
	return values.map((value) => `${dump(value, "")}\n`).join("");
}

/** Returns a value with its type. `indent` is the indentation of the line on which it starts. */
function dump(value: GoValue, indent: string): string {
	if (value === null || value === undefined) return "(interface {}) <nil>";

	const type = typeName(value);
	const inner = `${indent} `;
	const text = stringValue(value);
	if (text !== undefined) return `(${type}) (len=${byteLength(text)}) ${JSON.stringify(text)}`;

	const elements = sliceElements(value);
	if (elements !== undefined) {
		const size = elements.length;
		const lines = elements.map((element) => inner + dump(element, inner));
		return `(${type}) (len=${size} cap=${size}) ${encloseInBraces(lines, indent)}`;
	}

	const entries = sortedMapEntries(value);
	if (entries !== undefined) {
		const lines = entries.map(([key, item]) => `${inner}${dump(key, inner)}: ${dump(item, inner)}`);
		return `(${type}) (len=${entries.length}) ${encloseInBraces(lines, indent)}`;
	}

	const struct = structTypeOf(value);
	if (struct !== undefined) {
		if (kindOf(value) === "pointer" && (value as Typed).raw === undefined) return `(${type})(<nil>)`;
		const lines = [...struct.fields.keys()].map((name) => `${inner}${name}: ${dump(fieldValue(value, name), inner)}`);
		return `(${type}) ${encloseInBraces(lines, indent)}`;
	}

	const number = numberValue(value);
	return `(${type}) ${number ?? String(value instanceof Typed ? value.raw : value)}`;
}

function encloseInBraces(lines: readonly string[], indent: string): string {
	return lines.length === 0 ? "{\n".concat(indent, "}") : `{\n${lines.join(",\n")}\n${indent}}`;
}
