import { type GoValue, goFunc, isInteger, typeOf } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { numberValue, sliceElements, stringValue, typeName } from "./values.ts";

/** Functions that test whether a list contains one or more values. */
export const listFunctions: FunctionFamily = {
	contains: goFunc("func(any, any) (bool, error)", (needle: GoValue, list: GoValue) => isIn(list, needle)),
	in: goFunc("func(any, any) (bool, error)", (list: GoValue, needle: GoValue) => isIn(list, needle)),
	containsAll: goFunc("func([]any, any) (bool, error)", (needle: readonly GoValue[], list: GoValue) =>
		(needle ?? []).every((item) => isIn(list, item)),
	),
	containsAny: goFunc("func([]any, any) (bool, error)", (needle: readonly GoValue[], list: GoValue) =>
		(needle ?? []).some((item) => isIn(list, item)),
	),
	containsNone: goFunc(
		"func([]any, any) (bool, error)",
		(needle: readonly GoValue[], list: GoValue) => !(needle ?? []).some((item) => isIn(list, item)),
	),
	containsNotAll: goFunc(
		"func([]any, any) (bool, error)",
		(needle: readonly GoValue[], list: GoValue) => !(needle ?? []).every((item) => isIn(list, item)),
	),
};

/**
 * Returns whether a list contains an element, or a string contains a substring. As in Go, an integer never equals a
 * float.
 */
function isIn(list: GoValue, needle: GoValue): boolean {
	const text = stringValue(list);
	if (text !== undefined) {
		if (needle === null || needle === undefined) {
			throw new Error("reflect: call of reflect.Value.Type on zero Value");
		}
		const part = stringValue(needle);
		return part !== undefined && text.includes(part);
	}

	const needleText = stringValue(needle);
	for (const element of sliceElements(list) ?? [])
		if (needleText === undefined ? sameValue(element, needle) : stringValue(element) === needleText) return true;
	return false;
}

/**
 * Compares an element with a value that is not a string, like `in` in consul-template: integers, floats and booleans
 * are only equal to values of the same kind.
 */
function sameValue(a: GoValue, b: GoValue): boolean {
	const numberA = numberValue(a);
	const numberB = numberValue(b);
	if (numberA !== undefined && numberB !== undefined) {
		// biome-ignore lint/suspicious/noDoubleEquals: 1n == 1
		return numberClass(a) === numberClass(b) && numberA == numberB;
	}

	return a === b || (typeof a === "boolean" && a === b) || (typeName(a) === "<nil>" && typeName(b) === "<nil>");
}

function numberClass(value: GoValue): "integer" | "float" {
	const kind = typeOf(value)?.kind;
	return kind !== undefined && isInteger(kind) ? "integer" : "float";
}
