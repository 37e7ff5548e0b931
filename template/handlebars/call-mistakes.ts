// Finds calls that Handlebars accepts but does not make. In `{{#each services}}`, it reads `services` as a field of the
// context, finds none, and renders nothing.
//
// Data may have fields that are named like functions, and may lack them in some elements, so a missing field proves
// nothing. We therefore follow the Go type of the context through the blocks, and report a name only where no data can
// provide it. This happens when the template is loaded, so that a change of the data never brings up a new error.

import { findSwappedArguments, type GoFunction, type GoType, stringType } from "../gotmpl/index.ts";
import { blockOnlyHelpers, dataVariables, describeMissingHash, type Mistake } from "./syntax-mistakes.ts";

/** A mistake in the template itself, or in the file of `partial`. */
export interface CallMistake extends Mistake {
	readonly partial: string | undefined;
}

/** The context with which a partial was included, plus its parameters. */
interface Inherited {
	readonly kind: "inherited";
	readonly partial: string;
}

/** Describes a value. Undefined means that it is unknown, and may have any field. */
type Shape = GoType | Inherited | undefined;

interface Scope {
	/** The partial in whose file the code is. */
	readonly file: string | undefined;
	readonly context: Shape;
	readonly blockParameters: ReadonlyMap<string, Shape>;
}

/** A tag or a subexpression. The types of Handlebars describe only some of the nodes that it creates. */
interface Call extends hbs.AST.Node {
	readonly path?: hbs.AST.Expression;
	/** The name of a partial. */
	readonly name?: hbs.AST.Expression;
	readonly params?: readonly hbs.AST.Expression[];
	readonly hash?: hbs.AST.Hash;
	readonly program?: hbs.AST.Program;
	readonly inverse?: hbs.AST.Program;
}

/**
 * The functions that list something without an argument. Only these are reported in a partial, because names such as
 * `key`, `env` or `service` are more likely to be optional parameters there.
 */
const listings = new Set(["services", "nodes", "datacenters", "peers", "caRoots", "nomadServices", "nomadVarList"]);

const partialBlock = "@partial-block";

/**
 * Returns the mistakes in a template and its partials. The `errors` are certain. The `warnings` are about names that
 * this template never passes to a partial, although another template might. `hasData` says whether the template itself
 * gets a context, as it does with `for_each`.
 */
export function findCallMistakes(
	template: hbs.AST.Program,
	partials: ReadonlyMap<string, hbs.AST.Program>,
	functions: ReadonlyMap<string, GoFunction>,
	hasData: boolean,
): { readonly errors: readonly CallMistake[]; readonly warnings: readonly CallMistake[] } {
	const finder = new Finder(functions);

	// Like a string, the empty context has no fields.
	finder.visitProgram(template, {
		file: undefined,
		context: hasData ? undefined : stringType,
		blockParameters: new Map(),
	});
	for (const [partial, program] of partials)
		finder.visitProgram(program, { file: partial, context: inherited(partial), blockParameters: new Map() });

	return { errors: finder.errors, warnings: finder.listWarnings() };
}

class Finder {
	readonly errors: CallMistake[] = [];
	readonly #functions: ReadonlyMap<string, GoFunction>;
	/** The names that are mistakes unless a caller of `partial` provides them. */
	readonly #suspects: { readonly name: string; readonly partial: string; readonly mistake: CallMistake }[] = [];
	/** Each use of a partial. If its name is computed, `partial` is undefined. */
	readonly #includes: { readonly partial: string | undefined; readonly context: Shape }[] = [];
	readonly #passedParameters = new Set<string>();

	constructor(functions: ReadonlyMap<string, GoFunction>) {
		this.#functions = functions;
	}

	visitProgram(program: hbs.AST.Program | undefined, scope: Scope): void {
		for (const statement of program?.body ?? []) this.#visitStatement(statement, scope);
	}

	listWarnings(): readonly CallMistake[] {
		return this.#suspects
			.filter(({ name, partial }) => !this.#passedParameters.has(name) && !this.#mayInherit(partial, name))
			.map(({ mistake }) => mistake);
	}

	/** Returns whether a partial is included, directly or not, in a context that may have the field `name`. */
	#mayInherit(partial: string, name: string): boolean {
		// The loop also visits the callers that it adds.
		const callers = new Set([partial]);
		for (const caller of callers) {
			for (const { partial: included = caller, context } of this.#includes) {
				if (included !== caller) continue;
				if (context?.kind === "inherited") callers.add(context.partial);
				else if (mayMeanField(context, name)) return true;
			}
		}
		return false;
	}

	#visitStatement(statement: Call, scope: Scope): void {
		const { type, params = [], program, inverse } = statement;
		this.#checkBlockHelper(statement, scope);
		this.#visitArguments(statement, scope);

		if (type === "BlockStatement") {
			this.visitProgram(program, this.#enterBlock(statement, scope));
			this.visitProgram(inverse, withBlockParameters(scope, inverse));
		} else if (type === "DecoratorBlock") {
			const partial = literalText(params[0]);
			this.visitProgram(program, { ...scope, context: partial === undefined ? undefined : inherited(partial) });
		} else if (type === "PartialStatement" || type === "PartialBlockStatement") {
			const context = params[0] === undefined ? scope.context : this.#shapeOf(params[0], scope);
			this.#includes.push({ partial: literalText(statement.name), context });
			for (const { key } of statement.hash?.pairs ?? []) this.#passedParameters.add(key);

			// The block runs where the partial includes it, or else in place of a partial that does not exist.
			if (program !== undefined) this.#includes.push({ partial: partialBlock, context });
			this.visitProgram(program, { ...scope, context: inherited(partialBlock) });
		}
	}

	/** Checks the form of `each`, `if`, `unless` and `with`, which open a block and take one argument in any context. */
	#checkBlockHelper(statement: Call, scope: Scope): void {
		const { type, path, params = [] } = statement;
		const helper = bareName(path, scope) ?? "";
		if (!blockOnlyHelpers.has(helper)) return;
		if (params.length === 0) {
			if (type === "BlockStatement") this.errors.push(mistakeAt(statement, scope, `${helper} needs an argument`));
			return;
		}
		if (type === "MustacheStatement") this.errors.push(mistakeAt(statement, scope, describeMissingHash(helper)));

		// Only the result of a call is certain, because data from JSON or YAML can have mixed types.
		if (
			helper === "each" &&
			params[0]?.type === "SubExpression" &&
			this.#resultOf(params[0], scope)?.kind === "string"
		) {
			const advice = "make it a list with split or parseJSON, or read several keys with ls";
			this.errors.push(mistakeAt(params[0], scope, `each cannot loop over a string; ${advice}`));
		}

		const name = bareName(params[0], scope) ?? "";
		if (params.length > 1 && this.#functions.has(name))
			this.errors.push(mistakeAt(statement, scope, describeMissingCall(name, params.map(sourceText).join(" "))));
		else if (params.length > 1) {
			const advice = "put a function before its arguments and in parentheses, as in (eq Port 80)";
			this.errors.push(mistakeAt(statement, scope, `${helper} takes one argument; ${advice}`));
		}
	}

	#visitArguments(call: Call, scope: Scope): void {
		const { path, params = [], hash } = call;
		const literals = params.map((each) => (each.type === "StringLiteral" ? literalText(each) : undefined));
		const advice = findSwappedArguments(bareName(path, scope) ?? "", literals);
		if (advice !== undefined)
			this.errors.push(mistakeAt(call, scope, `the arguments are in the wrong order; ${advice}`));

		for (const argument of [...params, ...(hash?.pairs ?? []).map(({ value }) => value)]) {
			if (argument.type === "SubExpression") this.#visitArguments(argument, scope);
			else this.#checkArgument(argument, scope);
		}
	}

	#checkArgument(argument: hbs.AST.Expression, scope: Scope): void {
		const name = bareName(argument, scope) ?? "";
		const type = this.#functions.get(name)?.type;
		const { context } = scope;
		if (dataVariables.includes(name) && context?.kind !== "inherited" && !mayMeanField(context, name)) {
			const asCall = type === undefined ? "" : ` Otherwise, ${describeMissingCall(name, `${name} ...`)}`;
			this.errors.push(mistakeAt(argument, scope, `the field ${name} does not exist; did you mean @${name}?${asCall}`));
			return;
		}
		if (type === undefined) return;

		const needsArguments = type.parameters.length > (type.variadic ? 1 : 0);
		const mistake = mistakeAt(argument, scope, describeMissingCall(name, needsArguments ? `${name} ...` : name));
		if (context?.kind !== "inherited") {
			if (!mayMeanField(context, name)) this.errors.push(mistake);
		} else if (listings.has(name)) {
			this.#suspects.push({ name, partial: context.partial, mistake });
		}
	}

	/** Returns the scope of the part of a block before its `else`. */
	#enterBlock(block: Call, scope: Scope): Scope {
		const { path, params = [], program } = block;
		const helper = bareName(path, scope);
		if (helper === "if" || helper === "unless") return withBlockParameters(scope, program);

		const takesValue = helper === "each" || helper === "with";
		const value = takesValue ? this.#shapeOf(params[0], scope) : this.#resultOf(block, scope);

		// A function's block is repeated for a list, but not for a map.
		const isList = value?.kind === "slice" || value?.kind === "chan";
		const isLoop = helper === "each" || (isList && !takesValue);
		const context = isLoop ? elementOf(value) : value;
		return { ...withBlockParameters(scope, program, context), context };
	}

	#shapeOf(expression: hbs.AST.Expression | undefined, scope: Scope): Shape {
		if (expression?.type === "SubExpression") return this.#resultOf(expression, scope);
		if (expression !== undefined && literalText(expression) === "this" && isPath(expression)) return scope.context;
		if (!isPath(expression) || !isPlainPath(expression)) return undefined;

		const [first = "", ...rest] = expression.parts;
		const start = scope.blockParameters.has(first) ? scope.blockParameters.get(first) : fieldOf(scope.context, first);
		return rest.reduce(fieldOf, start);
	}

	#resultOf({ path, params = [] }: Call, scope: Scope): Shape {
		const name = bareName(path, scope) ?? "";
		const result = this.#functions.get(name)?.type.result;
		if (result === undefined || params.length > 0) return result;

		// Without arguments, a field of the context takes precedence over the function.
		const { context } = scope;
		return context?.kind === "inherited" || mayHaveField(context, name) ? undefined : result;
	}
}

function inherited(partial: string): Inherited {
	return { kind: "inherited", partial };
}

/** Adds the names that a block declares with `as |value key|`. `value` describes the first one. */
function withBlockParameters(scope: Scope, program: hbs.AST.Program | undefined, value?: Shape): Scope {
	const declared = (program?.blockParams ?? []).map((name, at) => [name, at === 0 ? value : undefined] as const);
	return declared.length === 0
		? scope
		: { ...scope, blockParameters: new Map([...scope.blockParameters, ...declared]) };
}

function mayHaveField(type: GoType | undefined, name: string): boolean {
	if (type === undefined || type.kind === "interface" || type.kind === "map") return true;
	if (type.kind === "pointer") return mayHaveField(type.elem, name);
	return type.kind === "struct" && type.fields.has(name);
}

/** Also accepts a field in another letter case, as in `node` for `Node`. The rendering reports that mistake. */
function mayMeanField(type: GoType | undefined, name: string): boolean {
	if (type?.kind === "pointer") return mayMeanField(type.elem, name);
	if (type?.kind !== "struct") return mayHaveField(type, name);
	return [...type.fields.keys()].some((field) => field.toLowerCase() === name.toLowerCase());
}

function fieldOf(shape: Shape, name: string): Shape {
	if (shape?.kind === "pointer") return fieldOf(shape.elem, name);
	return shape?.kind === "struct" ? shape.fields.get(name)?.type : undefined;
}

function elementOf(shape: Shape): Shape {
	return shape?.kind === "slice" || shape?.kind === "map" || shape?.kind === "chan" ? shape.elem : undefined;
}

function isPath(expression: hbs.AST.Expression | undefined): expression is hbs.AST.PathExpression {
	return expression?.type === "PathExpression";
}

/** Returns whether a path begins with a name, unlike `this.a`, `./a`, `../a` and `@a`. */
function isPlainPath({ data, original }: hbs.AST.PathExpression): boolean {
	return !data && !/^\.|^this\b/.test(original);
}

/** Returns the name if the expression is a single name that is not a block parameter. */
function bareName(expression: hbs.AST.Expression | undefined, { blockParameters }: Scope): string | undefined {
	if (!isPath(expression) || !isPlainPath(expression) || expression.parts.length !== 1) return undefined;
	return blockParameters.has(expression.original) ? undefined : expression.original;
}

/** Returns the text of a path or a literal, and undefined for a subexpression. */
function literalText(expression: hbs.AST.Expression | undefined): string | undefined {
	return expression !== undefined && "original" in expression ? String(expression.original) : undefined;
}

function sourceText(expression: hbs.AST.Expression): string {
	const text = literalText(expression) ?? "(...)";
	return expression.type === "StringLiteral" ? JSON.stringify(text) : text;
}

function describeMissingCall(name: string, call: string): string {
	return `${name} is a function, but without parentheses it is read as a field; write (${call})`;
}

function mistakeAt({ loc }: hbs.AST.Node, { file }: Scope, reason: string): CallMistake {
	return { partial: file, line: loc.start.line, column: loc.start.column, reason };
}
