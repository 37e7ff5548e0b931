import { type GoValue, goFunc, isInteger, typeOf } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { numberValue, sliceElements, stringValue, typeName } from "./values.ts";

/** Functions that test whether a list contains one or more values. */
export const listFunctions: FunctionFamily = {
	contains: goFunc("func(any, any) (bool, error)", (wanted: GoValue, list: GoValue) => isIn(list, wanted)),
	in: goFunc("func(any, any) (bool, error)", (list: GoValue, wanted: GoValue) => isIn(list, wanted)),
	containsAll: goFunc("func([]any, any) (bool, error)", (wanted: readonly GoValue[], list: GoValue) =>
		(wanted ?? []).every((item) => isIn(list, item)),
	),
	containsAny: goFunc("func([]any, any) (bool, error)", (wanted: readonly GoValue[], list: GoValue) =>
		(wanted ?? []).some((item) => isIn(list, item)),
	),
	containsNone: goFunc(
		"func([]any, any) (bool, error)",
		(wanted: readonly GoValue[], list: GoValue) => !(wanted ?? []).some((item) => isIn(list, item)),
	),
	containsNotAll: goFunc(
		"func([]any, any) (bool, error)",
		(wanted: readonly GoValue[], list: GoValue) => !(wanted ?? []).every((item) => isIn(list, item)),
	),
};

/**
 * Returns whether a list contains an element, or a string contains a substring. As in Go, an integer never equals a
 * float.
 */
function isIn(list: GoValue, wanted: GoValue): boolean {
	const text = stringValue(list);
	if (text !== undefined) {
		if (wanted === null || wanted === undefined) {
			throw new Error("reflect: call of reflect.Value.Type on zero Value");
		}
		const part = stringValue(wanted);
		return part !== undefined && text.includes(part);
	}

	return (sliceElements(list) ?? []).some((element) => sameValue(element, wanted));
}

/**
 * Compares two values like `in` in consul-template: integers, floats, strings and booleans are only equal to values of
 * the same kind.
 */
function sameValue(a: GoValue, b: GoValue): boolean {
	const [textA, textB] = [stringValue(a), stringValue(b)];
	if (textA !== undefined && textB !== undefined) return textA === textB;

	const [numberA, numberB] = [numberValue(a), numberValue(b)];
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
