import { runInThisContext } from "node:vm";
import Handlebars from "handlebars";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { rejectDeepNesting } from "./nesting.ts";

/** Called when a template reads the property `name` and `parent` does not have it. */
type MissingListener = (parent: unknown, name: string) => void;

/**
 * The part of a compiled template that we use. All of its blocks read properties through the container that `main`
 * receives.
 */
interface Specification {
	readonly main: (
		container: { lookupProperty: (parent: unknown, name: string) => unknown },
		...rest: unknown[]
	) => string;
}

/**
 * Compiles a template, which takes up to 15 ms per KiB. `name` identifies the template in errors.
 *
 * Error: `TEMPLATE_PARSE`.
 */
export function compile(
	engine: typeof Handlebars,
	name: string,
	text: string,
	options: PrecompileOptions,
	onMissing: MissingListener,
): Handlebars.TemplateDelegate {
	try {
		// We precompile and evaluate the code ourselves, because `engine.compile` would not report errors until the first
		// rendering. The cast is safe, because `precompile` returns a string unless the `srcName` option is set.
		const code = Handlebars.precompile(text, options) as unknown as string;
		return engine.template(withMissingListener(runInThisContext(`(${code})`) as Specification, onMissing));
	} catch (error) {
		throw parseError(name, error);
	}
}

/** Wraps a template so that it reports reads of missing properties. Handlebars has no hook for this. */
function withMissingListener(specification: Specification, onMissing: MissingListener): Specification {
	return {
		...specification,
		main(container, ...rest) {
			const { lookupProperty } = container;
			container.lookupProperty = (parent, name) => {
				const value = lookupProperty(parent, name);
				if (value === undefined) onMissing(parent, name);
				return value;
			};

			try {
				return specification.main(container, ...rest);
			} finally {
				container.lookupProperty = lookupProperty;
			}
		},
	};
}

/** Converts a Handlebars parse error into a one-line error in the format of Go's template errors. */
function parseError(name: string, error: unknown): DiscoError {
	const message = errorMessage(error);
	const line = errorLineNumber(error) ?? /line (\d+)/.exec(message)?.[1] ?? "0";

	const unknownHelper = /unknown helper (\S+)/.exec(message)?.[1];
	if (unknownHelper !== undefined) {
		return new DiscoError(
			"TEMPLATE_PARSE",
			`${name}: parse: template: :${line}: function "${unknownHelper}" not defined`,
		);
	}

	const lines = message.replace(/^Parse error on line \d+:\n/, "").split("\n");
	const reason = lines
		.map((part) => part.trim())
		.filter((part) => part !== "")
		.join(" ");
	return new DiscoError("TEMPLATE_PARSE", `${name}: parse: template: :${line}: ${reason}`, { cause: error });
}

/** Returns the line number of a Handlebars error, if it has one. */
export function errorLineNumber(error: unknown): number | undefined {
	if (typeof error !== "object" || error === null || !("lineNumber" in error)) return undefined;
	return typeof error.lineNumber === "number" ? error.lineNumber : undefined;
}

/**
 * Returns the names of the partials that a template includes with `{{> name}}` and that must be loaded from elsewhere.
 * Partials that the template defines inline are omitted.
 *
 * Error: `TEMPLATE_PARSE`.
 */
export function partialNames(name: string, text: string): readonly string[] {
	rejectDeepNesting(name, text);

	// Parsing accounts for most of a template's loading time, so skip it if the text includes no partial.
	if (!/\{\{~?>/.test(text)) return [];

	let program: hbs.AST.Program;
	try {
		program = Handlebars.parse(text);
	} catch (error) {
		throw parseError(name, error);
	}

	const used = new Set<string>();
	const inline = new Set<string>();
	const visitor = new Handlebars.Visitor();
	const visitChildren = (node: hbs.AST.Node, defaultVisit: (node: never) => void) =>
		defaultVisit.call(visitor, node as never);
	const { PartialStatement, PartialBlockStatement, DecoratorBlock } = visitor;

	visitor.PartialStatement = (node) => {
		if ("original" in node.name) used.add(String(node.name.original));
		visitChildren(node, PartialStatement as (node: never) => void);
	};

	// A partial block (`{{#> name}}`) has fallback content, so its partial does not need to exist.
	visitor.PartialBlockStatement = (node) => {
		visitChildren(node, PartialBlockStatement as (node: never) => void);
	};

	// `{{#*inline "name"}}` defines a partial within the template.
	visitor.DecoratorBlock = (node) => {
		const first = node.params[0];
		if (first !== undefined && "value" in first) inline.add(String(first.value));
		visitChildren(node, DecoratorBlock as (node: never) => void);
	};

	visitor.accept(program);
	return [...used].filter((partial) => !inline.has(partial) && partial !== "@partial-block");
}
