/**
 * Evaluates pipelines, commands and operands: the part of execution that computes values. It follows Go's
 * text/template/exec.go closely, so that errors have the same text and position.
 *
 * In `{{ .Name | printf "%s!" }}`, the pipeline has two commands, and the second command has two words (operands). The
 * result of one command is passed to the next as `piped`, and becomes its last argument. `dot` is the current value of
 * `.`.
 */

import { nearest } from "../../lib/text/nearest.ts";
import { elementType, indirect, isNilValue, mapElement } from "./access.ts";
import { describeType, fieldlessAdvice } from "./advice.ts";
import { checkArgument, literalArgument, literalValue, nilArgument } from "./arguments.ts";
import { builtins, callFunction } from "./builtins.ts";
import { checkArity, invoke, parameterType } from "./call.ts";
import { Advice, UnknownField } from "./error.ts";
import { quote } from "./format/quote.ts";
import {
	type Chain,
	type Command,
	describe,
	type Identifier,
	type Node,
	type Operand,
	type Pipe,
	type Variable,
} from "./nodes.ts";
import { fail, findBinding, type State } from "./state.ts";
import { failWithoutData, noDataType } from "./strict.ts";
import { isTrue } from "./truth.ts";
import { anyType, type FuncType, type GoType, isAssignable, stringType } from "./types.ts";
import { type GoFunction, type GoValue, goValue, rawOf, Typed, typeOf, typeText } from "./values.ts";

/**
 * Marks that no value was piped into a command. `undefined` cannot serve as this marker, because it is a valid
 * `GoValue`.
 */
const notPiped = Symbol("no value from the pipeline");
type Piped = GoValue | typeof notPiped;

/** Explains words that follow something that is no function. */
const argumentsAdvice = () =>
	new Advice(
		"a function comes before its arguments, as in eq .Port 80, and each printed value needs braces of its own",
	);

const noWords: readonly Operand[] = [];

/**
 * Returns the value of a pipeline and assigns it to the pipeline's variables. A result of nil (`null`) becomes "no
 * value" (`undefined`), because Go unwraps interfaces here, and a nil interface contains nothing.
 */
export function evaluatePipe(state: State, dot: GoValue, pipe: Pipe): GoValue {
	state.node = pipe;
	let value: Piped = notPiped;
	for (const command of pipe.commands) {
		value = evaluateCommand(state, dot, command, value);
		if (value === null) value = undefined;
	}

	const result = value as GoValue;
	for (const name of pipe.variables) {
		if (pipe.isAssignment) {
			const binding = findBinding(state, name);
			binding.value = result;
			binding.staticType = undefined;
		} else state.bindings.push({ name, value: result, staticType: undefined });
	}

	return result;
}

function evaluateCommand(state: State, dot: GoValue, command: Command, piped: Piped): GoValue {
	const { words } = command;
	const first = words[0] as Operand;
	switch (first.kind) {
		case "field":
			state.node = first;
			return evaluatePath(state, dot, state.dotStaticType, first, first.path, words, piped);
		case "identifier":
			return evaluateFunction(state, dot, first, command, words, piped);
		case "variable":
			return evaluateVariable(state, first, words, piped, dot);
		case "chain":
			return evaluateChain(state, dot, first, words, piped);
		case "pipe":
			rejectArguments(state, words, piped);
			return evaluatePipe(state, dot, first);
		case "dot":
			state.node = first;
			rejectArguments(state, words, piped);
			return dot;
		case "nil":
			state.node = first;
			rejectArguments(state, words, piped);
			return fail(state, "nil is not a command");
		case "bool":
		case "number":
		case "string":
			state.node = first;
			rejectArguments(state, words, piped);
			return literalValue(state, first);
	}
}

/** Fails if an operand that is not a function is given arguments or a piped value. */
function rejectArguments(state: State, words: readonly Operand[], piped: Piped): void {
	if (words.length > 1 || piped !== notPiped) {
		fail(state, `can't give argument to non-function ${describe(words[0] as Operand)}`, argumentsAdvice());
	}
}

// ------------------------------------------------------------------------------------------------- fields

function evaluateVariable(
	state: State,
	node: Variable,
	words: readonly Operand[],
	piped: Piped,
	dot: GoValue,
): GoValue {
	state.node = node;
	const { value, staticType } = findBinding(state, node.name);
	if (node.path.length > 0) return evaluatePath(state, value, staticType, node, node.path, words, piped, dot);
	rejectArguments(state, words, piped);
	return value;
}

function evaluateChain(state: State, dot: GoValue, node: Chain, words: readonly Operand[], piped: Piped): GoValue {
	state.node = node;
	if (node.start.kind === "nil") fail(state, `indirection through explicit nil in ${describe(node)}`);
	const value = evaluateOperand(state, dot, node.start);
	const calledFunction = node.start.kind === "identifier" ? state.functions.get(node.start.name) : undefined;
	return evaluatePath(state, value, asInterfaceType(calledFunction?.type.result), node, node.path, words, piped, dot);
}

/** Evaluates `.a.b.c` from `start`. Only the last name can be a method with arguments. */
function evaluatePath(
	state: State,
	start: GoValue,
	startStaticType: GoType | undefined,
	node: Node,
	path: readonly string[],
	words: readonly Operand[],
	piped: Piped,
	dot: GoValue = start,
): GoValue {
	let value = start;
	let staticType = startStaticType;
	const last = path.length - 1;
	for (let i = 0; i < last; i++) {
		const receiver = indirect(value);
		value = evaluateField(state, dot, value, receiver, staticType, node, path[i] as string, noWords, notPiped);
		staticType = declaredInterfaceType(receiver, path[i] as string);
	}

	return evaluateField(state, dot, value, indirect(value), staticType, node, path[last] as string, words, piped);
}

/**
 * Returns the type that a field, map element or method result is declared with, if that is an interface type; otherwise
 * undefined. Go's errors name this type rather than the value's dynamic type.
 */
function declaredInterfaceType(container: GoValue, name: string): GoType | undefined {
	const type = typeOf(container);
	let declared: GoType | undefined;
	if (type?.kind === "struct") declared = type.fields.get(name)?.type;
	else if (type?.kind === "map") declared = elementType(container);

	return asInterfaceType(declared ?? type?.methods.get(name)?.type.result);
}

function asInterfaceType(type: GoType | undefined): GoType | undefined {
	return type?.kind === "interface" ? type : undefined;
}

/**
 * Evaluates a method, a field or a map key. `receiver` is `value` with its pointers dereferenced, and `staticType` is
 * only used in error messages.
 */
function evaluateField(
	state: State,
	dot: GoValue,
	value: GoValue,
	receiver: GoValue,
	staticType: GoType | undefined,
	node: Node,
	name: string,
	words: readonly Operand[],
	piped: Piped,
): GoValue {
	if (value === undefined) {
		if (state.missingKey === "error") fail(state, `nil data; no entry for key ${quote(name)}`);
		if (staticType === noDataType) failWithoutData(state, noDataType);
		return undefined;
	}

	const typeName = staticType?.text ?? typeOf(value)?.text ?? anyType.text;
	if (value === null) return fail(state, `nil pointer evaluating ${typeName}.${name}`);

	const method = receiver instanceof Typed ? receiver.type.methods.get(name) : undefined;
	if (method !== undefined && !isNilValue(receiver)) {
		const values = evaluateArguments(state, dot, name, method.type, words, piped);
		return invoke(state, { name, node, type: method.type, call: method.call }, [rawOf(receiver)], values);
	}

	const hasArguments = words.length > 1 || piped !== notPiped;
	const type = typeOf(receiver);
	if (type?.kind === "struct") {
		const field = type.fields.get(name);
		if (field !== undefined) {
			if (hasArguments) fail(state, `${name} has arguments but cannot be invoked as function`, argumentsAdvice());
			return goValue(field.type, (rawOf(receiver) as Readonly<Record<string, unknown>>)[name]);
		}
	} else if (type?.kind === "map") {
		if (isAssignable(stringType, type.key)) {
			if (hasArguments) fail(state, `${name} is not a method but has arguments`, argumentsAdvice());
			return evaluateKey(state, receiver, name);
		}
	} else if (type?.kind === "pointer") {
		// `receiver` has been dereferenced, so it can only be a pointer if it is nil. As in Go, if the struct does not have
		// the field anyway, the error below is reported instead of the nil pointer.
		const mayHaveField = type.elem.kind !== "struct" || type.elem.fields.has(name) || method !== undefined;
		if (mayHaveField) {
			const advice = new Advice(`${describeType(type)} does not exist here, so test it first with if or with`);
			fail(state, `nil pointer evaluating ${typeName}.${name}`, advice);
		}
	}

	const members = [...(type?.kind === "struct" ? type.fields.keys() : []), ...(type?.methods.keys() ?? [])];
	const meansMember = type?.kind === "struct" || nearest(name, members) !== undefined;
	const cause = meansMember ? new UnknownField(name, members) : fieldlessAdvice(type);
	return fail(state, `can't evaluate field ${name} in type ${typeName}`, cause);
}

function evaluateKey(state: State, map: GoValue, name: string): GoValue {
	const element = mapElement(map, name);
	if (element !== undefined) return element.found;
	if (state.missingKey === "error") fail(state, `map has no entry for key ${quote(name)}`);
	return state.missingKey === "zero" ? goValue(elementType(map), undefined) : undefined;
}

// ---------------------------------------------------------------------------------------------- functions

/** Evaluates `name arguments...`. Errors thrown by the function itself are reported at `node`. */
function evaluateFunction(
	state: State,
	dot: GoValue,
	identifier: Identifier,
	node: Node,
	words: readonly Operand[],
	piped: Piped,
): GoValue {
	state.node = identifier;
	const { name } = identifier;
	const isBuiltin = state.isBuiltin(name);
	const target: GoFunction | undefined = isBuiltin ? builtins.get(name) : state.functions.get(name);
	if (target === undefined) return fail(state, `${quote(name)} is not a defined function`);

	const { type } = target;
	if (isBuiltin && (name === "and" || name === "or")) {
		checkArgumentCount(state, name, type, words, piped);
		const decidingTruth = name === "or";
		return evaluateLogic(state, dot, decidingTruth, words, piped);
	}

	const values = evaluateArguments(state, dot, name, type, words, piped);
	if (isBuiltin && name === "call") {
		const callee = words.length > 1 ? describe(words[1] as Operand) : describeValue(values[0]);
		const call = (f: GoValue, ...rest: GoValue[]): GoValue => callFunction(callee, f, rest);
		return invoke(state, { name, node, type, call }, [], values);
	}

	return invoke(state, { name, node, type, call: target.raw }, [], values);
}

/** Returns the name that Go's errors use for a function that was piped in (`reflect.Value.String`). */
function describeValue(value: GoValue): string {
	return typeof value === "string" ? value : `<${value === undefined ? "invalid" : typeText(value)} Value>`;
}

/**
 * Evaluates `and` and `or` with short-circuiting. Returns the first argument whose truth value is `decidingTruth` (true
 * for `or`, false for `and`), or the last argument if there is none.
 */
function evaluateLogic(
	state: State,
	dot: GoValue,
	decidingTruth: boolean,
	words: readonly Operand[],
	piped: Piped,
): GoValue {
	let value: GoValue;
	for (let i = 1; i < words.length; i++) {
		value = evaluateOperand(state, dot, words[i] as Operand);
		if (isTrue(value) === decidingTruth) return value;
	}
	return piped === notPiped ? value : piped;
}

function checkArgumentCount(state: State, name: string, type: FuncType, words: readonly Operand[], piped: Piped): void {
	const explicitCount = Math.max(words.length - 1, 0);
	checkArity(state, name, type, explicitCount + (piped === notPiped ? 0 : 1), explicitCount);
}

/**
 * Evaluates the words after the first, and appends the piped value as the last argument. Each argument is converted to
 * the type of its parameter.
 */
function evaluateArguments(
	state: State,
	dot: GoValue,
	name: string,
	type: FuncType,
	words: readonly Operand[],
	piped: Piped,
): readonly GoValue[] {
	checkArgumentCount(state, name, type, words, piped);

	const values: GoValue[] = [];
	for (let i = 1; i < words.length; i++) {
		values.push(evaluateArgument(state, dot, words[i] as Operand, parameterType(type, i - 1)));
	}
	if (piped !== notPiped) values.push(checkArgument(state, piped, parameterType(type, values.length)));
	return values;
}

function evaluateArgument(state: State, dot: GoValue, node: Operand, type: GoType): GoValue {
	state.node = node;
	if (node.kind === "nil") return nilArgument(state, type);
	if (node.kind === "bool" || node.kind === "number" || node.kind === "string")
		return literalArgument(state, node, type);
	return checkArgument(state, evaluateOperand(state, dot, node), type);
}

/** Evaluates an operand that has no arguments. */
function evaluateOperand(state: State, dot: GoValue, node: Operand): GoValue {
	state.node = node;
	switch (node.kind) {
		case "dot":
			return dot;
		case "nil":
			return undefined;
		case "bool":
		case "number":
		case "string":
			return literalValue(state, node);
		case "field":
			return evaluatePath(state, dot, state.dotStaticType, node, node.path, noWords, notPiped);
		case "variable":
			return evaluateVariable(state, node, noWords, notPiped, dot);
		case "identifier":
			return evaluateFunction(state, dot, node, node, noWords, notPiped);
		case "chain":
			return evaluateChain(state, dot, node, noWords, notPiped);
		case "pipe":
			return evaluatePipe(state, dot, node);
	}
}
