import { errorMessage } from "../../lib/errors.ts";
import { withoutPause } from "../../lib/steps.ts";
import type { Node } from "./nodes.ts";
import { fail, type State } from "./state.ts";
import { InSteps, leaving, savedPlace, suspension } from "./suspension.ts";
import type { FuncType, GoType } from "./types.ts";
import { type GoValue, goValue, rawOf } from "./values.ts";

/** Returns the type of the parameter that receives the argument at `index`. */
export function parameterType(type: FuncType, index: number): GoType {
	const { parameters, variadic } = type;
	const last = parameters.length - 1;
	return parameters[variadic && index > last ? last : index] as GoType;
}

/**
 * Fails if the number of arguments is wrong. `written` is the number of arguments in the template's text, without the value of
 * the pipeline.
 */
export function checkCount(state: State, name: string, type: FuncType, count: number, written: number): void {
	const wanted = type.parameters.length;
	if (type.variadic) {
		if (count < wanted - 1) {
			fail(state, `wrong number of args for ${name}: want at least ${wanted - 1} got ${written}`);
		}
	} else if (count !== wanted) fail(state, `wrong number of args for ${name}: want ${wanted} got ${count}`);
}

/** A function or method, and the node at which its errors are reported. */
export type Target = { readonly name: string; readonly node: Node; readonly type: FuncType; readonly call: unknown };

/** Calls a function or method with checked arguments. The execution can pause between the function's steps. */
export function invoke(
	state: State,
	target: Target,
	receiver: readonly unknown[],
	values: readonly GoValue[],
): GoValue {
	const { type } = target;
	let result: unknown = savedPlace<InSteps>(state);
	if (result === undefined) state.onCall?.(target.node.at, state.shared.get(state.executing));
	try {
		result ??= rawResult(type, target.call, receiver, values);
		if (!(result instanceof InSteps)) return goValue(type.result, result);
		do {
			const step = result.steps.next();
			if (step.done === true) return goValue(type.result, step.value);
		} while (!state.pacing.pause());
	} catch (thrown) {
		state.node = target.node;
		return fail(state, `error calling ${target.name}: ${errorMessage(thrown)}`, thrown);
	}
	throw leaving(state, suspension(state), result);
}

/** Calls a function with values of its parameters' types, without a pause. Errors of the function are passed on. */
export function callRaw(
	type: FuncType,
	call: unknown,
	receiver: readonly unknown[],
	values: readonly GoValue[],
): GoValue {
	const result = rawResult(type, call, receiver, values);
	return goValue(type.result, result instanceof InSteps ? withoutPause(result.steps) : result);
}

function rawResult(type: FuncType, call: unknown, receiver: readonly unknown[], values: readonly GoValue[]): unknown {
	const raw = values.map((value, i) => (parameterType(type, i).kind === "interface" ? value : rawOf(value)));
	return (call as (...args: readonly unknown[]) => unknown)(...receiver, ...raw);
}
