import { anyType, elementAt, type GoValue, goFunc, goSlice, rawOf, sliceOf, walkable } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";
import { asAny, sliceTypeOf, stringValue } from "../values.ts";
import { countValue, deepEqual, fingerprint, isEmpty, kindName, listLength, listValue } from "./convert.ts";

type List = readonly GoValue[];

/**
 * Registers a function under its plain name and under the prefix `must`. In sprig, the plain variant panics and the
 * `must` variant returns an error; here both fail in the same way.
 */
function withMustVariant(name: string, signature: string, call: (...raw: never[]) => unknown): FunctionFamily {
	const goFunction = goFunc(signature, call);
	return { [name]: goFunction, [`must${name[0]?.toUpperCase()}${name.slice(1)}`]: goFunction };
}

/** Returns the first or last element of a list; nil if it is empty. */
function outerElement(list: GoValue, end: "first" | "last"): GoValue {
	const length = listLength(list, `find ${end}`);
	return length === 0 ? null : elementAt(list, end === "first" ? 0 : length - 1);
}

const append = (list: GoValue, value: GoValue) => listValue(list, "push").concat([value]);

/** Functions for lists; none of them changes its argument. */
export const sprigListFunctions: FunctionFamily = {
	list: goFunc("func(...any) []any", (...values: GoValue[]) => values),
	tuple: goFunc("func(...any) []any", (...values: GoValue[]) => values),
	...withMustVariant("append", "func(any, any) []any", append),
	...withMustVariant("push", "func(any, any) []any", append),
	...withMustVariant("prepend", "func(any, any) []any", (list: GoValue, value: GoValue) =>
		[value].concat(listValue(list, "prepend")),
	),

	...withMustVariant("first", "func(any) any", (list: GoValue) => outerElement(list, "first")),
	...withMustVariant("last", "func(any) any", (list: GoValue) => outerElement(list, "last")),

	...withMustVariant("rest", "func(any) []any", (list: GoValue) =>
		partOrNil(listValue(list, "find rest"), (items) => items.slice(1)),
	),
	...withMustVariant("initial", "func(any) []any", (list: GoValue) =>
		partOrNil(listValue(list, "find initial"), (items) => items.slice(0, -1)),
	),
	...withMustVariant("reverse", "func(any) []any", (list: GoValue) => [...listValue(list, "find reverse")].reverse()),
	...withMustVariant("uniq", "func(any) []any", (list: GoValue) => unique(listValue(list, "find uniq"))),
	...withMustVariant("compact", "func(any) []any", (list: GoValue) =>
		listValue(list, "compact").filter((item) => !isEmpty(item)),
	),
	...withMustVariant("without", "func(any, ...any) []any", (list: GoValue, ...omitted: GoValue[]) =>
		listValue(list, "find without").filter((item) => !omitted.some((other) => deepEqual(item, other))),
	),
	...withMustVariant("has", "func(any, any) bool", (needle: GoValue, list: GoValue) =>
		list === null ? false : listValue(list, "find has").some((item) => deepEqual(item, needle)),
	),

	...withMustVariant("slice", "func(any, ...any) any", (list: GoValue, ...bounds: GoValue[]) => {
		const length = listLength(list, "slice");
		if (length === 0) return null;

		const [from = 0, to = length] = bounds.map(countValue);
		if (from < 0 || from > to || to > length) throw new Error("reflect.Value.Slice: slice index out of bounds");
		return goSlice(sliceTypeOf(list)?.elem ?? anyType, (rawOf(list) as readonly unknown[]).slice(from, to));
	}),

	...withMustVariant("chunk", "func(int, any) any", (size: number, list: GoValue) => {
		const items = listValue(list, "chunk");
		const chunks: List[] = [];
		if (size < 1) throw new Error("runtime error: makeslice: len out of range");
		for (let at = 0; at < items.length; at += size) chunks.push(items.slice(at, at + size));
		return goSlice(sliceOf(anyType), chunks);
	}),

	concat: goFunc("func(...any) any", (...lists: GoValue[]) => {
		const all = ([] as List).concat(...lists.map((list) => listValue(list, "concat")));
		return all.length === 0 ? goSlice(anyType, undefined as never) : all;
	}),

	shuffle: goFunc("func(string) string", (text: string) => {
		const runes = [...text];
		for (let last = runes.length - 1; last > 0; last--) {
			const chosen = Math.floor(Math.random() * (last + 1));
			[runes[last], runes[chosen]] = [runes[chosen] ?? "", runes[last] ?? ""];
		}
		return runes.join("");
	}),

	empty: goFunc("func(any) bool", isEmpty),
	default: goFunc("func(any, ...any) any", (fallback: GoValue, ...candidates: GoValue[]) =>
		isEmpty(candidates[0]) ? fallback : asAny(candidates[0]),
	),
	coalesce: goFunc("func(...any) any", (...values: GoValue[]) => asAny(values.find((value) => !isEmpty(value)))),
	all: goFunc("func(...any) bool", (...values: GoValue[]) => values.every((value) => !isEmpty(value))),
	any: goFunc("func(...any) bool", (...values: GoValue[]) => values.some((value) => !isEmpty(value))),
	ternary: goFunc("func(any, any, bool) any", (yes: GoValue, no: GoValue, condition: boolean) =>
		condition ? yes : no,
	),

	deepEqual: goFunc("func(any, any) bool", deepEqual),
	kindOf: goFunc("func(any) string", kindName),
	kindIs: goFunc("func(string, any) bool", (kind: string, value: GoValue) => kindName(value) === kind),
	fail: goFunc("func(string) (string, error)", (message: string) => {
		throw new Error(stringValue(message));
	}),
};

/** Returns `part(items)`, or nil if the list is empty, as sprig does. */
function partOrNil(items: List, part: (items: List) => List): List | undefined {
	return items.length === 0 ? undefined : part(items);
}

function unique(items: List): List {
	const seen = new Map<string, List>();
	return items.filter((item) => {
		const key = fingerprint(walkable(item));
		const similar = seen.get(key) ?? [];
		if (similar.some((other) => deepEqual(item, other))) return false;
		seen.set(key, [...similar, item]);
		return true;
	});
}
