import { type GoValue, goFunc, isInteger, typeOf } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { numberValue, sliceElements, stringValue, typeName } from "./values.ts";

/** `contains` and related functions. */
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
	const texts = [stringValue(a), stringValue(b)] as const;
	if (texts[0] !== undefined && texts[1] !== undefined) return texts[0] === texts[1];

	const numbers = [numberValue(a), numberValue(b)] as const;
	if (numbers[0] !== undefined && numbers[1] !== undefined) {
		// biome-ignore lint/suspicious/noDoubleEquals: 1n == 1
		return numberClass(a) === numberClass(b) && numbers[0] == numbers[1];
	}

	return a === b || (typeof a === "boolean" && a === b) || (typeName(a) === "<nil>" && typeName(b) === "<nil>");
}

function numberClass(value: GoValue): "integer" | "float" {
	const kind = typeOf(value)?.kind;
	return kind !== undefined && isInteger(kind) ? "integer" : "float";
}
