import { errorMessage } from "../../lib/errors.ts";
import { describeParameters } from "./advice.ts";
import { Advice } from "./error.ts";
import type { Node } from "./nodes.ts";
import { fail, type State } from "./state.ts";
import type { FuncType, GoType } from "./types.ts";
import { type GoValue, goValue, rawOf } from "./values.ts";

/** Stops a loop that doubles a list before the memory runs out. */
const listLengthMax = 10_000_000;

/** Returns the type of the parameter that receives the argument at `index`. */
export function parameterType(type: FuncType, index: number): GoType {
	const { parameters, variadic } = type;
	const last = parameters.length - 1;
	return parameters[variadic && index > last ? last : index] as GoType;
}

/**
 * Fails if the number of arguments is wrong. `count` includes the piped value, if any; `explicitCount` counts only the
 * arguments in the template's source. Go reports that number for variadic functions.
 */
export function checkArity(state: State, name: string, type: FuncType, count: number, explicitCount: number): void {
	const parameterCount = type.parameters.length;
	const advice = () =>
		new Advice(
			`${describeParameters(name, type)}; a call that is an argument needs parentheses, as in len (service "web")`,
		);
	if (type.variadic) {
		if (count < parameterCount - 1) {
			fail(
				state,
				`wrong number of args for ${name}: want at least ${parameterCount - 1} got ${explicitCount}`,
				advice(),
			);
		}
	} else if (count !== parameterCount)
		fail(state, `wrong number of args for ${name}: want ${parameterCount} got ${count}`, advice());
}

/** Calls a function or method with checked arguments. An error that it throws is reported at `node`. */
export function invoke(
	state: State,
	target: { readonly name: string; readonly node: Node; readonly type: FuncType; readonly call: unknown },
	receiver: readonly unknown[],
	values: readonly GoValue[],
): GoValue {
	const { type } = target;
	state.onCall?.(target.node.at, state.shared.get(state.executing));

	try {
		const result = callRaw(type, target.call, receiver, values);
		state.onResult?.(values, result);
		return result;
	} catch (thrown) {
		state.node = target.node;
		return fail(state, `error calling ${target.name}: ${errorMessage(thrown)}`, thrown);
	}
}

/**
 * Calls a function with values that already have the types of its parameters. Errors from the function are not caught.
 */
export function callRaw(
	type: FuncType,
	call: unknown,
	receiver: readonly unknown[],
	values: readonly GoValue[],
): GoValue {
	// An `any` parameter receives the value together with its type; all others receive the raw JavaScript value.
	const raw = values.map((value, i) => (parameterType(type, i).kind === "interface" ? value : rawOf(value)));
	const result = (call as (...args: readonly unknown[]) => unknown)(...receiver, ...raw);

	if (Array.isArray(result) && result.length > listLengthMax)
		throw new Error(`the list has more than ${listLengthMax} elements (limit "listLength")`);
	return goValue(type.result, result);
}
