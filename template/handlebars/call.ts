import { numberValue, sliceElements, stringValue, textMap } from "../functions/index.ts";
import {
	Advice,
	describeParameters,
	type FuncType,
	type GoFunction,
	type GoType,
	type GoValue,
	goValue,
	isAssignable,
	isInteger,
	rawOf,
	typeAdvice,
	typeOf,
} from "../gotmpl/index.ts";

/** Calls a template function. As in a Go template, the number and types of the arguments are checked. */
export function callFunction(name: string, call: GoFunction, args: readonly GoValue[]): GoValue {
	const { type } = call;
	const requiredCount = type.parameters.length - (type.variadic ? 1 : 0);
	if (args.length < requiredCount || (!type.variadic && args.length > requiredCount)) {
		const expectedCount = type.variadic ? `at least ${requiredCount}` : String(requiredCount);
		const cause = new Advice(describeParameters(name, type));
		throw new Error(`wrong number of args for ${name}: want ${expectedCount} got ${args.length}`, { cause });
	}

	const rawArguments = args.map((arg, position) => toRawArgument(arg, parameterType(type, position)));
	const result = (call.raw as (...raw: unknown[]) => unknown)(...rawArguments);
	return goValue(type.result, result);
}

/**
 * Returns the type of the parameter at `position`. All arguments beyond the last parameter are variadic and have its
 * type.
 */
function parameterType(type: FuncType, position: number): GoType {
	const last = type.parameters.length - 1;
	return type.parameters[Math.min(position, last)] as GoType;
}

/**
 * Unwraps a value into the JavaScript value that a function's implementation expects for a parameter. If the value has
 * a different Go type than the parameter, tries to convert it.
 */
function toRawArgument(value: GoValue, expectedType: GoType): unknown {
	if (expectedType.kind === "interface") return value;
	const type = typeOf(value);
	if (type !== undefined && isAssignable(type, expectedType)) return rawOf(value);

	const converted = convert(value, expectedType);
	if (converted === undefined)
		throw new Error(`wrong type for value; expected ${expectedType.text}; got ${type?.text ?? "nil"}`, {
			cause: typeAdvice(expectedType, type),
		});
	return converted;
}

/**
 * Converts a value to the parameter's type. This is needed because Handlebars has only one number type and one list
 * type, whereas Go functions require specific ones. Returns undefined if there is no sensible conversion.
 */
function convert(value: GoValue, expectedType: GoType): unknown {
	if (expectedType.kind === "string") return stringValue(value);
	if (expectedType.kind === "map") return textMap(value);
	if (expectedType.kind === "slice")
		return sliceElements(value)?.map((element) => toRawArgument(element, expectedType.elem));
	return isInteger(expectedType.kind) || expectedType.kind === "float64" ? numberValue(value) : undefined;
}
