import { byteLength } from "./bytes.ts";
import { TemplateError } from "./error.ts";
import { quote } from "./format/quote.ts";
import type { Budget } from "./limits.ts";
import type { Memo } from "./memo.ts";
import { describe, type List, type Node } from "./nodes.ts";
import type { GoType } from "./types.ts";
import type { GoFunction, GoValue } from "./values.ts";

/** A variable that is currently in scope. */
export type Binding = {
	readonly name: string;
	value: GoValue;
	/**
	 * The interface type that the value was declared with, if any. Go's error messages name this static type instead of
	 * the value's dynamic type. It also marks where there is no data (strict.ts).
	 */
	staticType: GoType | undefined;
};

/** The state of one execution: its input, its output and its position. */
export type State = {
	/** Name and text as passed to `parse`, for the positions in errors. */
	readonly name: string;
	readonly text: string;
	readonly definitions: ReadonlyMap<string, List>;
	readonly functions: ReadonlyMap<string, GoFunction>;
	/** Returns whether a name refers to a Go built-in that is not overridden in `functions`. */
	readonly isBuiltin: (name: string) => boolean;
	/** For each template that is defined outside `text` (in a partial), the source that defines it, by template name. */
	readonly shared: ReadonlyMap<string, Source>;
	/**
	 * Called before each function call with the call's offset. If the call is outside `text`, `shared` is the source that
	 * contains it.
	 */
	readonly onCall: ((offset: number, shared: Source | undefined) => void) | undefined;
	/** Called after each function call that has succeeded. */
	readonly onResult: ((args: readonly GoValue[], result: GoValue) => void) | undefined;
	/**
	 * What a missing map key evaluates to: no value (`none`), the zero value of the element type (`zero`), or an `error`.
	 */
	readonly missingKey: "none" | "zero" | "error";
	/** See `ParseOptions.isStrict`. */
	readonly isStrict: boolean;
	readonly budget: Budget;
	readonly output: string[];
	/** Name of the defined template that is being executed. */
	executing: string;
	/** The node that was entered last; errors are reported there. */
	node: Node | undefined;
	/** Variables; the innermost one is last. */
	bindings: Binding[];
	/** Like `Binding.staticType`, but for the current value of `.`. */
	dotStaticType: GoType | undefined;
	/** The cached output of loops from earlier executions. */
	readonly memo: Memo | undefined;
	/**
	 * Whether the output of an enclosing loop is being recorded for the cache. Loops inside it are then not cached
	 * separately.
	 */
	recording: boolean;
};

/** A template's source text and its name. */
export type Source = { readonly name: string; readonly text: string };

/** Stops the execution with an error at the current node. */
export function fail(state: State, reason: string, cause?: unknown): never {
	const { node, executing } = state;
	const { name, text } = state.shared.get(executing) ?? state;
	if (node === undefined) {
		throw new TemplateError({ kind: "exec", name, line: 0, reason, executing, cause }, `template: ${name}: ${reason}`);
	}

	const before = text.slice(0, node.at);
	const lineStart = before.lastIndexOf("\n") + 1;
	const line = before.split("\n").length;
	const column = byteLength(before.slice(lineStart));
	const at = describe(node);

	throw new TemplateError(
		{ kind: "exec", name, line, column, executing, at, reason, cause, place: { text, offset: node.at } },
		`template: ${name}:${line}:${column}: executing ${quote(executing)} at <${at}>: ${reason}`,
	);
}

/** Subtracts steps from the budget; fails if none are left. */
export function chargeSteps(state: State, count = 1): void {
	state.budget.stepsLeft -= count;
	if (state.budget.stepsLeft < 0) {
		fail(state, `execution takes more than ${state.budget.limits.steps} steps (limit "steps")`);
	}
}

/** Appends to the output; fails if it becomes too long. */
export function write(state: State, text: string): void {
	state.budget.outputLeft -= text.length;
	if (state.budget.outputLeft < 0) {
		fail(state, `output is longer than ${state.budget.limits.outputLength} characters (limit "outputLength")`);
	}
	state.output.push(text);
}

/** Ends the scope of all variables after the first `count`. Setting the list's length would take much longer. */
export function dropBindings({ bindings }: State, count: number): void {
	while (bindings.length > count) bindings.pop();
}

/** Returns the innermost variable with this name. */
export function findBinding(state: State, name: string): Binding {
	const { bindings } = state;
	for (let i = bindings.length - 1; i >= 0; i--) {
		const binding = bindings[i];
		if (binding?.name === name) return binding;
	}
	return fail(state, `undefined variable: ${name}`);
}
