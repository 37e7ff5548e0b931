import { runInThisContext } from "node:vm";
import Handlebars from "handlebars";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { toPlace } from "../render/source-excerpt.ts";
import { mayWriteToVault } from "../render/vault-arguments.ts";
import { rejectDeepNesting } from "./nesting.ts";
import type { Location } from "./placed-error.ts";
import { withParameters } from "./plain.ts";
import type { Strictness } from "./strictness.ts";
import { findSyntaxMistake, type Mistake } from "./syntax-mistakes.ts";

/** The part of a compiled template that we use. It calls partials through the container that `main` receives. */
interface Specification {
	readonly main: (container: Container, ...rest: unknown[]) => string;
}

interface Container {
	invokePartial(partial: unknown, context: unknown, options: { hash?: object | undefined }): string;
}

/** A template's text and its syntax tree. `name` identifies the template in errors. */
export interface ParsedTemplate {
	readonly name: string;
	readonly text: string;
	readonly program: hbs.AST.Program;
}

/** The compiler's extension point, which the types of Handlebars do not describe. */
type WithCompiler = typeof Handlebars & {
	JavaScriptCompiler: new () => {
		/** Has the location of the node whose code is being written. */
		readonly source: { readonly currentLocation: Location };
		/** Makes the code declare its variable `lookupProperty`. */
		lookupPropertyFunctionIsUsed: boolean;
		nameLookup(parent: unknown, name: string, type: string): unknown;
		popStack(): unknown;
		push(code: unknown): void;
		append(): void;
	};
};

/**
 * Returns a compiler whose code passes each read of a field and each printed value to `checks`, for which Handlebars
 * has no hooks. The code refers to its locations by their positions in `locations`.
 */
function createCompiler(locations: Location[]) {
	return class CheckingCompiler extends (Handlebars as WithCompiler).JavaScriptCompiler {
		/** The class that compiles the inner blocks. */
		readonly compiler = CheckingCompiler;

		/**
		 * Compiles every block by itself. Handlebars would compare each block with all earlier ones to share the code of
		 * equal blocks, which takes quadratic time, and makes an error in the second block name the line of the first.
		 */
		matchExistingProgram(): undefined {
			return undefined;
		}

		override nameLookup(parent: unknown, name: string, type: string): unknown {
			if (type !== "context" && type !== "data") return super.nameLookup(parent, name, type);

			this.lookupPropertyFunctionIsUsed = true;
			return ["checks.read(lookupProperty,", parent, `,${JSON.stringify(name)},${this.#site()},${type === "data"})`];
		}

		override append(): void {
			this.push(["checks.print(", this.popStack(), `,${this.#site()})`]);
			super.append();
		}

		#site(): number {
			return locations.push(this.source.currentLocation) - 1;
		}
	};
}

/** Parses a template, and leaves the trimming of white space to the compiler. Error: `TEMPLATE_PARSE`. */
export function parse(name: string, text: string, partial?: string): ParsedTemplate {
	try {
		const options = partial === undefined ? {} : { srcName: partial };
		return { name, text, program: Handlebars.parseWithoutProcessing(text, options) };
	} catch (error) {
		throw mistakeError(name, text, findSyntaxMistake(text) ?? describeError(error, text), error);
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
	strictness: Strictness,
): Handlebars.TemplateDelegate {
	const locations: Location[] = [];
	Object.assign(engine, { JavaScriptCompiler: createCompiler(locations) });
	const checks = {
		read(
			lookUp: (parent: unknown, name: string) => unknown,
			parent: unknown,
			field: string,
			site: number,
			isData: boolean,
		) {
			const value = lookUp(parent, field);
			if (value === undefined)
				strictness.checkMissing(parent, field, locations[site] as Location, isData && isFrame(parent));
			return value;
		},
		print: (value: unknown, site: number) =>
			typeof value === "string" ? value : strictness.checkPrinted(value, locations[site] as Location),
	};

	try {
		// We precompile and evaluate the code ourselves, because `engine.compile` would not report errors until the first
		// rendering. The cast is safe, because `precompile` returns a string unless the `srcName` option is set.
		const code = engine.precompile(program, options) as unknown as string;
		const link = runInThisContext(`(checks) => (${code})`) as (given: typeof checks) => Specification;
		return engine.template(withKnownContexts(link(checks)));
	} catch (error) {
		// Some of Go's syntax, such as `{{range x}}`, is parsed as a call of an unknown helper.
		const reported = describeError(error, text);
		const likely = findSyntaxMistake(text);
		throw mistakeError(name, text, likely?.line === reported.line ? likely : reported, error);
	}
}

/** Returns whether an object holds the variables that begin with `@`, and is not a value that one of them leads to. */
function isFrame(parent: unknown): boolean {
	return typeof parent === "object" && parent !== null && "root" in parent;
}

/** Wraps a template so that a record stays one if a partial gets parameters. Handlebars would make it a plain map. */
function withKnownContexts(specification: Specification): Specification {
	let wrapped: Container | undefined;
	return {
		...specification,
		main(container, ...rest) {
			if (container !== wrapped) {
				const { invokePartial } = container;
				container.invokePartial = (partial, context, { hash, ...options }) =>
					invokePartial.call(container, partial, hash ? withParameters(context, hash) : context, options);
				wrapped = container;
			}
			return specification.main(container, ...rest);
		},
	};
}

/** Returns a one-line error in the format of Go's template errors. */
export function mistakeError(name: string, text: string, mistake: Mistake, cause?: unknown): DiscoError {
	const { line, column, reason } = mistake;
	const error = new DiscoError("TEMPLATE_PARSE", `${name}: parse: template: :${line}: ${reason}`, { cause });
	return Object.assign(error, { place: toPlace(text, line, column) });
}

/** Extracts the line and the reason from an error of Handlebars. */
function describeError(error: unknown, text: string): Mistake {
	const message = errorMessage(error);
	const line = errorLineNumber(error) ?? Number(/line (\d+)/.exec(message)?.[1] ?? 0);

	const unknownHelper = /unknown helper (\S+)/.exec(message)?.[1];
	if (unknownHelper !== undefined)
		return { line, column: errorColumn(error), reason: `function "${unknownHelper}" not defined` };

	// The parser prints an excerpt, and below it a marker that points at the end of the text that it has accepted.
	const [, excerpt, marker = ""] = /^(?:Parse|Lexical) error.*\n(.*)\n(-*)\^/.exec(message) ?? [];
	if (excerpt === undefined) return { line, reason: message.replace(/\s*\n\s*/g, " ") };

	const column = findColumn(text, line, excerpt.slice(0, marker.length), excerpt.slice(marker.length));

	// The excerpt can begin in the middle of a value for Vault, which could then not be masked.
	if (mayWriteToVault(text)) return { line, column, reason: "a tag in this line is not valid" };

	const rest = excerpt.slice(marker.length).trimStart();
	const unexpected = rest === "" ? "end of the template" : JSON.stringify(rest);
	return { line, column, reason: `unexpected ${unexpected} after ${JSON.stringify(excerpt.slice(0, marker.length))}` };
}

/** Finds the place between the two halves of the parser's excerpt, which is shortened and has no line breaks. */
function findColumn(text: string, line: number, before: string, after: string): number | undefined {
	const lines = text.split("\n");
	const lineStart = lines.slice(0, line - 1).join("").length;
	const accepted = before.replace(/^\.{3}/, "");
	const found = lines.join("").indexOf(accepted + after.replace(/\.{3}$/, ""), lineStart - accepted.length);
	return found === -1 ? undefined : found + accepted.length - lineStart;
}

/** Returns the column of a Handlebars error, if it has one. */
export function errorColumn(error: unknown): number | undefined {
	return error instanceof Error && "column" in error && typeof error.column === "number" ? error.column : undefined;
}

/** Returns the line number of a Handlebars error, if it has one. */
export function errorLineNumber(error: unknown): number | undefined {
	if (typeof error !== "object" || error === null || !("lineNumber" in error)) return undefined;
	return typeof error.lineNumber === "number" ? error.lineNumber : undefined;
}

/**
 * Returns the names of the partials that a template includes with `{{> name}}` and that must be loaded from elsewhere.
 * Each comes with the location of a use. Partials that the template defines inline are omitted.
 *
 * Error: `TEMPLATE_PARSE`.
 */
export function partialNames(name: string, text: string): readonly (readonly [string, Location])[] {
	rejectDeepNesting(name, text);

	// Parsing accounts for most of a template's loading time, so skip it if the text includes no partial.
	if (!/\{\{~?>/.test(text)) return [];

	const { program } = parse(name, text);
	const used = new Map<string, Location>();
	const inline = new Set<string>();
	const visitor = new Handlebars.Visitor();
	const visitChildren = (node: hbs.AST.Node, defaultVisit: (node: never) => void) =>
		defaultVisit.call(visitor, node as never);
	const { PartialStatement, PartialBlockStatement, DecoratorBlock } = visitor;

	visitor.PartialStatement = (node) => {
		if ("original" in node.name) used.set(String(node.name.original), node.loc);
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
	return [...used].filter(([partial]) => !inline.has(partial) && partial !== "@partial-block");
}
