/** Turns operands and pipeline values into the arguments of a function. */
import { pointee } from "./access.ts";
import { typeAdvice } from "./advice.ts";
import { describe, type NumberLiteral, type Operand } from "./nodes.ts";
import { fail, type State } from "./state.ts";
import {
	anyType,
	boolType,
	canBeNil,
	complex128Type,
	float64Type,
	type GoType,
	intType,
	isAssignable,
	isSigned,
	isUnsigned,
	pointerTo,
	stringType,
	valueType,
} from "./types.ts";
import { type GoValue, goFloat, goValue, rawOf, Typed, typeOf } from "./values.ts";

/**
 * Returns the value as an argument for a parameter of `type`; fails if it cannot be assigned. As in Go, a pointer is
 * dereferenced or created if that makes the types match.
 */
export function checkArgument(state: State, value: GoValue, type: GoType): GoValue {
	// A parameter of type `reflect.Value` accepts every value unchanged.
	if (type === valueType) return value;
	if (value === undefined) {
		if (!canBeNil(type)) fail(state, `invalid value; expected ${type.text}`, typeAdvice(type, undefined));
		return goValue(type, undefined);
	}
	if (type === anyType) return value;

	const from = typeOf(value) ?? anyType;
	if (isAssignable(from, type)) return value;
	if (from.kind === "pointer" && isAssignable(from.elem, type)) {
		const target = pointee(value);
		return target === undefined ? fail(state, `dereference of nil pointer of type ${type.text}`) : target;
	}

	if (type === pointerTo(from)) return goValue(type, rawOf(value));
	return fail(state, `wrong type for value; expected ${type.text}; got ${from.text}`, typeAdvice(type, from));
}

/** Returns nil as an argument for a parameter of `type`; fails if the type has no nil. */
export function nilArgument(state: State, type: GoType): GoValue {
	if (type === valueType) return undefined;
	if (!canBeNil(type)) fail(state, `cannot assign nil to ${type.text}`);
	return goValue(type, undefined);
}

/**
 * Converts a literal to the parameter's type, if possible. For example, `1` becomes a float64 for a float parameter.
 */
export function literalArgument(
	state: State,
	node: Extract<Operand, { readonly kind: "bool" | "number" | "string" }>,
	type: GoType,
): GoValue {
	if (type === anyType || type === valueType) return literalValue(state, node);

	const { kind } = type;
	if (kind === "bool")
		return node.kind === "bool" ? goValue(type, node.value) : failExpected(state, "bool", node, type);
	if (kind === "string")
		return node.kind === "string" ? goValue(type, node.value) : failExpected(state, "string", node, type);

	const forms = node.kind === "number" ? node.forms : undefined;
	if (kind === "float64") return numberArgument(state, node, type, "float", forms?.float);
	if (kind === "complex128") return numberArgument(state, node, type, "complex", forms?.complex);
	if (isSigned(kind)) return numberArgument(state, node, type, "integer", forms?.int);
	if (isUnsigned(kind)) return numberArgument(state, node, type, "unsigned integer", forms?.uint);
	return fail(
		state,
		`can't handle ${describe(node)} for arg of type ${type.text}`,
		typeAdvice(type, literalType(node)),
	);
}

/**
 * Returns a number literal as a value of `type`. `form` is the literal's value in that type, or undefined if it cannot
 * be represented.
 */
function numberArgument(
	state: State,
	node: Operand,
	type: GoType,
	expected: string,
	form: bigint | number | readonly [number, number] | undefined,
): GoValue {
	if (form === undefined) return failExpected(state, expected, node, type);
	return goValue(type, form);
}

function failExpected(state: State, expected: string, node: Operand, type: GoType): never {
	return fail(state, `expected ${expected}; found ${describe(node)}`, typeAdvice(type, literalType(node)));
}

function literalType(node: Operand): GoType {
	if (node.kind === "number") return node.isWrittenAsFloat ? float64Type : intType;
	return node.kind === "bool" ? boolType : stringType;
}

/** Returns the value of a literal where no type is expected. */
export function literalValue(
	state: State,
	node: Extract<Operand, { readonly kind: "bool" | "number" | "string" }>,
): GoValue {
	return node.kind === "number" ? untypedNumber(state, node) : node.value;
}

/**
 * Converts an untyped constant to its default type, as in Go: `1` is an int, `1.0` and `1e3` are float64, `'a'` is an
 * int, and `1i` is complex.
 */
function untypedNumber(state: State, node: NumberLiteral): GoValue {
	const { forms, text } = node;
	if (forms.complex !== undefined) return new Typed(complex128Type, forms.complex);

	if (forms.float !== undefined && node.isWrittenAsFloat) return goFloat(forms.float);

	if (forms.int !== undefined) return forms.int;
	return fail(state, `${text} overflows int`);
}
