/** The signature of the binary comparison functions. */
import { indirect } from "./access.ts";
import { joinTexts } from "./bytes.ts";
import { callRaw, parameterType } from "./call.ts";
import { equalsAny, isLess } from "./compare.ts";
import { escapeHtml, escapeJs, escapeQuery } from "./escape.ts";
import { sprintf } from "./format/printf.ts";
import { plainText, printValues } from "./format/value.ts";
import { convertArgument, index, length, slice } from "./index-slice.ts";
import { isTrue } from "./truth.ts";
import { type GoFunction, type GoValue, goFunc, rawOf, Typed, typeText } from "./values.ts";

const comparisonSignature = "func(reflect.Value, reflect.Value) bool";

/** Returns a function that picks its first argument with this truth value, or else its last argument. */
function firstWithTruth(truth: boolean): (...values: GoValue[]) => GoValue {
	return (...values) => values.reduce((chosen, next) => (isTrue(chosen) === truth ? chosen : next));
}

/**
 * Go's built-in functions by name.
 *
 * The executor evaluates `and`, `or` and `call` itself. `and` and `or` must short-circuit, and `call` needs the source
 * text of its first argument for its error messages. Handlebars uses the functions in this table.
 */
export const builtins: ReadonlyMap<string, GoFunction> = new Map<string, GoFunction>([
	["and", goFunc("func(reflect.Value, ...reflect.Value) reflect.Value", firstWithTruth(false))],
	["or", goFunc("func(reflect.Value, ...reflect.Value) reflect.Value", firstWithTruth(true))],
	["not", goFunc("func(reflect.Value) bool", (value: GoValue) => !isTrue(value))],
	["eq", goFunc("func(reflect.Value, ...reflect.Value) bool", (a: GoValue, ...b: GoValue[]) => equalsAny(a, b))],
	["ne", goFunc(comparisonSignature, (a: GoValue, b: GoValue) => !equalsAny(a, [b]))],
	["lt", goFunc(comparisonSignature, (a: GoValue, b: GoValue) => isLess(a, b))],
	["le", goFunc(comparisonSignature, isLessOrEqual)],
	["gt", goFunc(comparisonSignature, (a: GoValue, b: GoValue) => !isLessOrEqual(a, b))],
	["ge", goFunc(comparisonSignature, (a: GoValue, b: GoValue) => !isLess(a, b))],
	["len", goFunc("func(reflect.Value) int", (value: GoValue) => length(value))],
	[
		"index",
		goFunc("func(reflect.Value, ...reflect.Value) reflect.Value", (c: GoValue, ...keys: GoValue[]) => index(c, keys)),
	],
	[
		"slice",
		goFunc("func(reflect.Value, ...reflect.Value) reflect.Value", (v: GoValue, ...at: GoValue[]) => slice(v, at)),
	],
	["print", goFunc("func(...any) string", (...values: GoValue[]) => joinTexts(printValues(values)))],
	["println", goFunc("func(...any) string", (...values: GoValue[]) => `${values.map(plainText).join(" ")}\n`)],
	["printf", goFunc("func(string, ...any) string", (format: string, ...values: GoValue[]) => sprintf(format, values))],
	["html", goFunc("func(...any) string", (...values: GoValue[]) => escapeHtml(argumentText(values)))],
	["js", goFunc("func(...any) string", (...values: GoValue[]) => escapeJs(argumentText(values)))],
	["urlquery", goFunc("func(...any) string", (...values: GoValue[]) => escapeQuery(argumentText(values)))],
	["call", goFunc("func(reflect.Value, ...reflect.Value) reflect.Value", (f: GoValue) => f)],
]);

function isLessOrEqual(a: GoValue, b: GoValue): boolean {
	return isLess(a, b) || equalsAny(a, [b]);
}

/**
 * Returns the input for an escaping function: the arguments as `print` formats them, except that nil becomes
 * `<no value>`, as it does in a template's output.
 */
function argumentText(values: readonly GoValue[]): string {
	return joinTexts(printValues(values.map((value) => (value === null ? "<no value>" : indirect(value)))));
}

/**
 * Implements `call f 1 2`; `name` is the source text of `f`. Throws an Error if `f` is not a function or the arguments
 * do not match its signature.
 */
export function callFunction(name: string, callee: GoValue, values: readonly GoValue[]): GoValue {
	if (callee === undefined || callee === null) throw new Error("call of nil");
	if (!(callee instanceof Typed) || callee.type.kind !== "func") {
		throw new Error(`non-function ${name} of type ${typeText(callee)}`);
	}

	const { type } = callee;
	const parameterCount = type.parameters.length;
	const hasWrongCount = type.variadic ? values.length < parameterCount - 1 : values.length !== parameterCount;
	if (hasWrongCount) {
		const expectedCount = type.variadic ? `at least ${parameterCount - 1}` : parameterCount;
		throw new Error(`wrong number of args for ${name}: got ${values.length} want ${expectedCount}`);
	}

	const converted = values.map((value, i) => {
		try {
			return convertArgument(value, parameterType(type, i));
		} catch (thrown) {
			throw new Error(`arg ${i}: ${thrown instanceof Error ? thrown.message : String(thrown)}`, { cause: thrown });
		}
	});
	return callRaw(type, rawOf(callee), [], converted);
}
