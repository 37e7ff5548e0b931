import { dirname, join } from "node:path";
import Handlebars from "handlebars";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { TemplateConfig } from "../config/index.ts";
import { createFunctions, preloadFunctions } from "../functions/index.ts";
import { builtins, rejectSwappedSearches, strictPrintf } from "../gotmpl/index.ts";
import { readPartials } from "../render/partials.ts";
import { createRecorder, type RenderingDependencies } from "../render/recorder.ts";
import type { Renderer } from "../render/renderer.ts";
import { toPlace } from "../render/source-excerpt.ts";
import { readSourceText } from "../render/source-text.ts";
import { findCallMistakes } from "./call-mistakes.ts";
import {
	compile,
	errorColumn,
	errorLineNumber,
	mistakeError,
	type ParsedTemplate,
	parse,
	partialNames,
} from "./compile.ts";
import { blockHelpers, functionHelpers, type LoopBudget, logHelper, scratchHelpers } from "./helpers.ts";
import { type Location, PlacedError } from "./placed-error.ts";
import { iterationsMax, noData, toPlainValue } from "./plain.ts";
import { Strictness } from "./strictness.ts";

/** Handlebars' built-in helpers, which templates can use in addition to ours. */
const builtInHelpers = ["if", "unless", "each", "with", "lookup", "log"];

/** The Go template functions that are not registered, because Handlebars has a built-in helper with the same name. */
const shadowedFunctions = new Set(["with", "if"]);

/**
 * Loads a Handlebars template, with the functions of Go templates available as helpers
 * (test/conformance/template/HANDLEBARS.md).
 *
 * Error: `TEMPLATE_PARSE` (`SOURCE: parse: template: :LINE: REASON`). Executions can fail with `TEMPLATE_EXECUTE`.
 */
export async function loadHandlebarsTemplate(
	name: string,
	text: string,
	config: TemplateConfig,
	deps: RenderingDependencies,
): Promise<Renderer> {
	if (config.leftDelimiter !== "{{" || config.rightDelimiter !== "}}") {
		throw new DiscoError(
			"TEMPLATE_PARSE",
			`${name}: parse: Handlebars templates do not support custom delimiters; remove left_delimiter and right_delimiter`,
		);
	}

	const engine = Handlebars.create();
	const partials = collectPartials(name, text, config);
	const combinedText = [text, ...Object.values(partials)].join("\n");
	await preloadFunctions(combinedText);

	const recorder = createRecorder(deps, {
		text,
		template: { text: combinedText, destination: config.destination },
		sandboxPath: config.sandboxPath,
		executeNamed: (template) => {
			throw new Error(`executeTemplate ${JSON.stringify(template)}: use {{> ${template}}} in Handlebars`);
		},
	});

	const goFunctions = createFunctions(recorder.context, config.functionDenylist);
	const functions = new Map([...builtins, ...goFunctions, ["printf", strictPrintf]]);
	for (const shadowedName of shadowedFunctions) functions.delete(shadowedName);
	rejectSwappedSearches(functions);

	const budget: LoopBudget = { iterationsLeft: iterationsMax };
	const textOf = (partial: string | null | undefined) => (partial ? (partials[partial] ?? "") : text);
	const onCall = ({ source, start }: Location) =>
		recorder.beforeCall({ line: start.line, column: start.column + 1, text: textOf(source) });
	const strictness = new Strictness();
	const helpers = {
		...functionHelpers(functions, onCall, recorder.afterCall, budget, strictness),
		...scratchHelpers(recorder.context.scratch),
		...logHelper(deps.log, name, recorder.redact),
		...blockHelpers(budget),
	};
	engine.registerHelper(helpers);

	const options = {
		noEscape: true,
		strict: config.errorOnMissingKey,
		knownHelpersOnly: true,
		knownHelpers: Object.fromEntries([...builtInHelpers, ...Object.keys(helpers)].map((known) => [known, true])),
	};

	const template = parse(name, text);
	const parsedPartials = registerPartials(engine, partials, (partial) => compile(engine, partial, options, strictness));
	strictness.survey(template.program, /* isPartial */ false);
	for (const program of parsedPartials.values()) strictness.survey(program, /* isPartial */ true);

	// This must precede the compilation, which modifies the syntax tree.
	const { errors, warnings } = findCallMistakes(
		template.program,
		parsedPartials,
		functions,
		config.forEach !== undefined,
	);

	const compiled = compile(engine, template, options, strictness);

	// The compiler's errors come first, because an unknown helper can make its arguments look wrong.
	if (errors[0] !== undefined)
		throw mistakeError(sourceName(name, errors[0].partial), textOf(errors[0].partial), errors[0]);
	for (const { partial, line, reason } of warnings)
		deps.log.warn(`${sourceName(name, partial)}, line ${line}: ${reason}`);

	return {
		name,
		text,
		recorder,
		functions: goFunctions,
		async render(data) {
			budget.iterationsLeft = iterationsMax;
			const context = config.forEach === undefined ? noData : toPlainValue(data ?? new Map());
			return withExecutionErrors(name, textOf, () => compiled(context));
		},
	};
}

/** Identifies a template, or one of its partials, in messages. */
function sourceName(name: string, partial: string | undefined): string {
	return partial === undefined ? name : `${name}: partial "${partial}"`;
}

/**
 * Registers the partials, and returns the syntax trees of those that can be parsed. Partials are compiled lazily, and
 * the syntax errors of a partial are reported only when it is used.
 */
function registerPartials(
	engine: typeof Handlebars,
	partials: Readonly<Record<string, string>>,
	compilePartial: (partial: ParsedTemplate) => Handlebars.TemplateDelegate,
): ReadonlyMap<string, hbs.AST.Program> {
	const programs = new Map<string, hbs.AST.Program>();
	for (const [partial, source] of Object.entries(partials)) {
		try {
			const parsed = parse(`partial "${partial}"`, source, partial);
			programs.set(partial, parsed.program);

			let compiled: Handlebars.TemplateDelegate | undefined;
			engine.registerPartial(partial, (context, options) => {
				try {
					compiled ??= compilePartial(parsed);
				} catch (error) {
					throw new PlacedError(undefined, errorMessage(error), error);
				}
				return compiled(context, options);
			});
		} catch (error) {
			engine.registerPartial(partial, () => {
				throw new PlacedError(undefined, errorMessage(error), error);
			});
		}
	}
	return programs;
}

/** Runs a rendering and converts any error to `TEMPLATE_EXECUTE`. */
function withExecutionErrors<T>(name: string, textOf: (partial: string | null | undefined) => string, run: () => T): T {
	try {
		return run();
	} catch (error) {
		if (error instanceof RangeError && /call stack/.test(error.message)) {
			const reason = "partials are nested too deeply; does a partial include itself?";
			throw new DiscoError("TEMPLATE_EXECUTE", `${name}: execute: template: ${reason}`, { cause: error });
		}

		// The message of a `PlacedError` already starts with the position.
		const line = errorLineNumber(error) ?? 0;
		const position = error instanceof PlacedError ? "" : `:${line}: `;
		const message = `${name}: execute: template: ${position}${errorMessage(error)}`;

		const { source, start } = (error instanceof PlacedError && error.location) || {
			start: { line, column: errorColumn(error) },
		};
		const place = toPlace(textOf(source), start.line, start.column);
		throw Object.assign(new DiscoError("TEMPLATE_EXECUTE", message, { cause: error }), { place });
	}
}

/**
 * Returns the source of every partial that the template uses, directly or indirectly. Each comes from the `partials`
 * setting, or from `NAME.hbs` next to the template.
 */
function collectPartials(name: string, text: string, config: TemplateConfig): Record<string, string> {
	const configuredPartials = new Map(
		readPartials(config).map((file) => [file.name.replace(/\.[^.]+$/, ""), file.text]),
	);
	const found: Record<string, string> = {};

	const pending = [{ label: name, text }];
	for (let source = pending.pop(); source !== undefined; source = pending.pop()) {
		for (const [partial, { start }] of partialNames(source.label, source.text)) {
			if (Object.hasOwn(found, partial)) continue;

			const path = join(dirname(name), `${partial}.hbs`);
			try {
				found[partial] = configuredPartials.get(partial) ?? readSourceText(path);
			} catch (error) {
				const missing = `${path} does not exist; create it, or list the partial's file in partials`;
				const reason = errorCode(error) === "ENOENT" ? missing : errorMessage(error);
				const failure = new DiscoError("TEMPLATE_PARSE", `${name}: parse: partial "${partial}": ${reason}`);
				throw Object.assign(failure, { place: toPlace(source.text, start.line, start.column) });
			}
			pending.push({ label: sourceName(name, partial), text: found[partial] ?? "" });
		}
	}

	return found;
}
