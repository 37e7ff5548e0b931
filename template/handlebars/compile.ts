import { runInThisContext } from "node:vm";
import Handlebars from "handlebars";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { rejectDeepNesting } from "./nesting.ts";
import { findSyntaxMistake, type Mistake } from "./syntax-mistakes.ts";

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

/** A template's text and its syntax tree. `name` identifies the template in errors. */
export interface ParsedTemplate {
	readonly name: string;
	readonly text: string;
	readonly program: hbs.AST.Program;
}

/** The compiler's extension point, which the types of Handlebars do not describe. */
type WithCompiler = typeof Handlebars & { JavaScriptCompiler: new () => object };

/**
 * Compiles every block by itself. Handlebars would compare each block with all earlier ones to share the code of equal
 * blocks, which takes quadratic time, and makes an error in the second block name the line of the first.
 */
class BlockCompiler extends (Handlebars as WithCompiler).JavaScriptCompiler {
	/** The class that compiles the inner blocks. */
	readonly compiler = BlockCompiler;

	matchExistingProgram(): undefined {
		return undefined;
	}
}

/** Returns an instance of Handlebars that has its own helpers and partials. */
export function createEngine(): typeof Handlebars {
	return Object.assign(Handlebars.create(), { JavaScriptCompiler: BlockCompiler });
}

/** Parses a template, and leaves the trimming of white space to the compiler. Error: `TEMPLATE_PARSE`. */
export function parse(name: string, text: string): ParsedTemplate {
	try {
		return { name, text, program: Handlebars.parseWithoutProcessing(text) };
	} catch (error) {
		throw mistakeError(name, findSyntaxMistake(text) ?? describeError(error), error);
	}
}

/**
 * Compiles a template, which takes up to 15 ms per KiB.
 *
 * Error: `TEMPLATE_PARSE`.
 */
export function compile(
	engine: typeof Handlebars,
	{ name, text, program }: ParsedTemplate,
	options: PrecompileOptions,
	onMissing: MissingListener,
): Handlebars.TemplateDelegate {
	try {
		// We precompile and evaluate the code ourselves, because `engine.compile` would not report errors until the first
		// rendering. The cast is safe, because `precompile` returns a string unless the `srcName` option is set.
		const code = engine.precompile(program, options) as unknown as string;
		return engine.template(withMissingListener(runInThisContext(`(${code})`) as Specification, onMissing));
	} catch (error) {
		// Some of Go's syntax, such as `{{range x}}`, is parsed as a call of an unknown helper.
		const reported = describeError(error);
		const likely = findSyntaxMistake(text);
		throw mistakeError(name, likely?.line === reported.line ? likely : reported, error);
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

/** Returns a one-line error in the format of Go's template errors. */
export function mistakeError(name: string, { line, reason }: Mistake, cause?: unknown): DiscoError {
	return new DiscoError("TEMPLATE_PARSE", `${name}: parse: template: :${line}: ${reason}`, { cause });
}

/** Extracts the line and the reason from an error of Handlebars. */
function describeError(error: unknown): Mistake {
	const message = errorMessage(error);
	const line = errorLineNumber(error) ?? Number(/line (\d+)/.exec(message)?.[1] ?? 0);

	const unknownHelper = /unknown helper (\S+)/.exec(message)?.[1];
	if (unknownHelper !== undefined) return { line, reason: `function "${unknownHelper}" not defined` };

	// The parser prints an excerpt, and below it a marker that points at the end of the text that it has accepted.
	const [, excerpt, marker = ""] = /^(?:Parse|Lexical) error.*\n(.*)\n(-*)\^/.exec(message) ?? [];
	if (excerpt === undefined) return { line, reason: message.replace(/\s*\n\s*/g, " ") };

	const rest = excerpt.slice(marker.length).trimStart();
	const unexpected = rest === "" ? "end of the template" : JSON.stringify(rest);
	return { line, reason: `unexpected ${unexpected} after ${JSON.stringify(excerpt.slice(0, marker.length))}` };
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

	const { program } = parse(name, text);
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
