import { builtins } from "./builtins.ts";
import { compareTexts, joinTexts } from "./bytes.ts";
import { TemplateError } from "./error.ts";
import { advance, createFrames } from "./execute.ts";
import { quote } from "./format/quote.ts";
import { type Budget, newBudget } from "./limits.ts";
import { type Memo, newMemo, type Reads } from "./memo.ts";
import { describeList, isEmptyList, type List } from "./nodes.ts";
import { parseTemplates } from "./parse.ts";
import { fail, type Source, type State } from "./state.ts";
import { noArgumentType, noDataType } from "./strict.ts";
import { ValueLimitError } from "./value-size.ts";
import type { GoFunction, GoValue } from "./values.ts";

/** Names of the functions that a template may call: a `Set`, or the `Map` that is later passed to `execute`. */
export type FunctionNames = { has(name: string): boolean };

/** The functions by name. Go's built-ins (`printf`, `eq`, ...) are always available, and can be overridden. */
export type TemplateFunctions = ReadonlyMap<string, GoFunction>;

/** Options of `parse`. */
export type ParseOptions = {
	/** Name of the template, used in error messages and by `{{template "NAME"}}`; may be empty. */
	readonly name: string;
	readonly text: string;
	/** Functions that the text may call in addition to Go's built-ins. Calling any other function is a parse error. */
	readonly functions?: FunctionNames;
	/**
	 * Additional sources, such as partials, whose definitions the text can call. If several sources define the same
	 * template, the last one wins, and `text` overrides them all (unless its definition is empty, as in Go).
	 */
	readonly shared?: readonly Source[];
	/** Left delimiter; `{{` if absent or empty. */
	readonly leftDelimiter?: string;
	/** Right delimiter; `}}` if absent or empty. */
	readonly rightDelimiter?: string;
	/**
	 * Whether executions fail where Go prints a record, or a field where there is no data. A missing `end` is then also
	 * reported at its block.
	 */
	readonly isStrict?: boolean;
};

/**
 * What a missing map key evaluates to, as in Go's `missingkey` option: no value (`default` and `invalid`), the zero
 * value of the map's element type (`zero`), or an `error`.
 */
export type MissingKey = "default" | "invalid" | "zero" | "error";

/** Options of `execute`. */
export type ExecuteOptions = {
	/** Initial value of dot; no value if absent. */
	readonly data?: GoValue;
	readonly functions?: TemplateFunctions;
	readonly missingKey?: MissingKey;
	/** Remaining limits; a new budget with the default limits if absent. Share it with nested executions. */
	readonly budget?: Budget;
	/** Name of the defined template to execute; the text itself if absent. */
	readonly template?: string;
	/**
	 * Called before each function call, after its arguments were evaluated, with the call's offset. If the call is not in
	 * the main text, `shared` is the source that contains it.
	 */
	readonly onCall?: (offset: number, shared: Source | undefined) => void;
	/** Called after each function call that has succeeded. */
	readonly onResult?: (args: readonly GoValue[], result: GoValue) => void;
	/**
	 * A cache for the output of loops, from this template's `memo` method. A loop is not executed again if its list and
	 * inputs are the same as in an earlier execution. Lists are compared by identity, so callers must not mutate them.
	 */
	readonly memo?: Memo;
};

/** An execution that can be paused and resumed. */
export type Execution = {
	/**
	 * Executes until the template has finished, and then returns true. `pause` is called every few hundred statements; if
	 * it returns true, this stops and returns false, and can be called again to resume.
	 *
	 * @throws TemplateError `TEMPLATE_EXECUTE`
	 */
	advance(pause?: () => boolean): boolean;
	/** Returns the output. Call it after the execution has finished. */
	output(): string;
};

/** A parsed template. It is immutable and can be executed any number of times. */
export type Template = {
	readonly name: string;
	/** Names of all templates that can be executed (`define`, `block`, and the text itself), in byte order. */
	readonly templates: readonly string[];
	/**
	 * Executes the template and returns its output. A function that executes templates (consul-template's
	 * `executeTemplate`) starts another execution with `template` and the same `budget`.
	 *
	 * @throws TemplateError `TEMPLATE_EXECUTE`
	 */
	execute(options?: ExecuteOptions): string;
	/** Starts an execution that the caller advances step by step. */
	start(options?: ExecuteOptions): Execution;
	/**
	 * Creates a memo for `ExecuteOptions.memo`. `isPure` returns whether a function returns equal results for equal
	 * arguments and has no side effects. With `reads`, loops that read external data are cached per iteration.
	 */
	memo(isPure: (name: string) => boolean, reads?: Reads): Memo;
	/** Returns the template in normalized form. Parsing the result produces the same tree. */
	toString(): string;
};

/**
 * Parses a template text once; the result can be executed any number of times.
 *
 * @throws TemplateError `TEMPLATE_PARSE`
 */
export function parse(options: ParseOptions): Template {
	const { name, text } = options;
	const definitions = new Map<string, List>();
	const shared = new Map<string, Source>();
	const main = { name, text };

	for (const source of [...(options.shared ?? []), main]) {
		const parsed = parseTemplates({
			...source,
			left: options.leftDelimiter || "{{",
			right: options.rightDelimiter || "}}",
			isStrict: options.isStrict,
			isFunction: (word) => builtins.has(word) || (options.functions?.has(word) ?? false),
		});

		for (const [definedName, list] of parsed) {
			// An empty definition does not replace an earlier one, unless it is the main template.
			if (definedName !== name && isEmptyList(list) && definitions.has(definedName)) continue;
			definitions.set(definedName, list);
			if (source === main) shared.delete(definedName);
			else shared.set(definedName, source);
		}
	}

	const start = (executeOptions: ExecuteOptions): Execution =>
		startExecution(main, { definitions, shared, isStrict: options.isStrict === true }, executeOptions);
	return {
		name,
		templates: [...definitions.keys()].sort(compareTexts),
		start: (executeOptions = {}) => start(executeOptions),
		execute(executeOptions = {}) {
			const execution = start(executeOptions);
			execution.advance();
			return execution.output();
		},
		memo: (isPure, reads) => newMemo(definitions, isPure, reads),
		toString: () => describeTemplates(name, definitions),
	};
}

const noFunctions: TemplateFunctions = new Map();

function startExecution(
	{ name, text }: Source,
	{ definitions, shared, isStrict }: Pick<State, "definitions" | "shared" | "isStrict">,
	options: ExecuteOptions,
): Execution {
	const { functions = noFunctions, missingKey = "default", template = name } = options;
	const data = options.data ?? undefined;
	const absentType = template === name ? noDataType : noArgumentType;
	const staticType = isStrict && data === undefined ? absentType : undefined;
	const state: State = {
		name,
		text,
		definitions,
		shared,
		isStrict,
		functions,
		isBuiltin: (word) => builtins.has(word) && !functions.has(word),
		onCall: options.onCall,
		onResult: options.onResult,
		missingKey: missingKey === "zero" || missingKey === "error" ? missingKey : "none",
		budget: options.budget ?? newBudget(),
		output: [],
		executing: template,
		node: undefined,
		bindings: [{ name: "$", value: data, staticType }],
		dotStaticType: undefined,
		memo: options.memo,
		recording: false,
	};

	const list = definitions.get(template);
	if (list === undefined) return fail(state, `no template ${quote(template)} associated with template ${quote(name)}`);
	const frames = createFrames(data, staticType, list);

	return {
		advance(pause) {
			try {
				return advance(state, frames, pause);
			} catch (thrown) {
				if (thrown instanceof TemplateError) throw thrown;
				if (thrown instanceof ValueLimitError) return fail(state, thrown.message, thrown);
				// V8 reports a stack overflow as a plain RangeError. It happens when a function executes templates in an
				// infinite recursion.
				if (thrown instanceof RangeError)
					return fail(state, "exceeded maximum template depth (stack overflow)", thrown);
				throw thrown;
			}
		},
		output: () => joinTexts(state.output),
	};
}

/** Returns the source of all templates: the `define` blocks, which produce no output, followed by the main template. */
function describeTemplates(name: string, definitions: ReadonlyMap<string, List>): string {
	const parts: string[] = [];
	for (const [definedName, list] of definitions) {
		if (definedName !== name) parts.push(`{{define ${quote(definedName)}}}${describeList(list)}{{end}}`);
	}
	return parts.join("") + describeList(definitions.get(name) ?? []);
}
