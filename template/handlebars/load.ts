import { dirname, join } from "node:path";
import type Handlebars from "handlebars";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { TemplateConfig } from "../config/index.ts";
import { createFunctions, preloadFunctions } from "../functions/index.ts";
import { builtins } from "../gotmpl/index.ts";
import { fieldAdvice } from "../render/field-advice.ts";
import { readPartials } from "../render/partials.ts";
import { createRecorder, type RenderingDependencies } from "../render/recorder.ts";
import type { Renderer } from "../render/renderer.ts";
import { readSourceText } from "../render/source-text.ts";
import { findCallMistakes } from "./call-mistakes.ts";
import { compile, createEngine, errorLineNumber, mistakeError, parse, partialNames } from "./compile.ts";
import { blockHelpers, functionHelpers, HelperError, type LoopBudget, logHelper, scratchHelpers } from "./helpers.ts";
import { iterationsMax, recordFields, toPlainValue } from "./plain.ts";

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

	const engine = createEngine();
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
	const functions = new Map([...builtins, ...goFunctions]);
	for (const shadowedName of shadowedFunctions) functions.delete(shadowedName);

	const budget: LoopBudget = { iterationsLeft: iterationsMax };
	const helpers = {
		...functionHelpers(functions, recorder.beforeCall, budget),
		...scratchHelpers(recorder.context.scratch),
		...logHelper(deps.log, name),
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
	const parsedPartials = registerPartials(engine, partials, options);

	// This must precede the compilation, which modifies the syntax tree.
	const { errors, warnings } = findCallMistakes(
		template.program,
		parsedPartials,
		functions,
		config.forEach !== undefined,
	);

	// Warn once about each unknown field of a struct. A missing key in a map is normal, so it is not reported.
	const reportedFields = new Set<string>();
	const compiled = compile(engine, template, options, (parent, field) => {
		const known = reportedFields.has(field) ? undefined : recordFields(parent);
		if (known === undefined) return;

		reportedFields.add(field);
		deps.log.warn(`${name}: the field ${field} does not exist and is rendered as empty; ${fieldAdvice(field, known)}`);
	});

	// The compiler's errors come first, because an unknown helper can make its arguments look wrong.
	if (errors[0] !== undefined) throw mistakeError(sourceName(name, errors[0].partial), errors[0]);
	for (const { partial, line, reason } of warnings)
		deps.log.warn(`${sourceName(name, partial)}, line ${line}: ${reason}`);

	return {
		name,
		text,
		recorder,
		functions: goFunctions,
		async render(data) {
			budget.iterationsLeft = iterationsMax;
			const context = toPlainValue(data ?? new Map());
			return withExecutionErrors(name, () => compiled(context));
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
	options: CompileOptions,
): ReadonlyMap<string, hbs.AST.Program> {
	const programs = new Map<string, hbs.AST.Program>();
	for (const [partial, source] of Object.entries(partials)) {
		try {
			const { program } = parse(`partial "${partial}"`, source);
			programs.set(partial, program);
			engine.registerPartial(partial, engine.compile(program, options));
		} catch (error) {
			engine.registerPartial(partial, () => {
				throw new HelperError(errorMessage(error), { cause: error });
			});
		}
	}
	return programs;
}

/** Runs a rendering and converts any error to `TEMPLATE_EXECUTE`. */
function withExecutionErrors<T>(name: string, run: () => T): T {
	try {
		return run();
	} catch (error) {
		if (error instanceof RangeError && /call stack/.test(error.message)) {
			const reason = "partials are nested too deeply; does a partial include itself?";
			throw new DiscoError("TEMPLATE_EXECUTE", `${name}: execute: template: ${reason}`, { cause: error });
		}

		// The message of a `HelperError` already starts with the position.
		const position = error instanceof HelperError ? "" : `:${errorLineNumber(error) ?? 0}: `;
		throw new DiscoError("TEMPLATE_EXECUTE", `${name}: execute: template: ${position}${errorMessage(error)}`, {
			cause: error,
		});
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
		for (const partial of partialNames(source.label, source.text)) {
			if (Object.hasOwn(found, partial)) continue;

			const path = join(dirname(name), `${partial}.hbs`);
			try {
				found[partial] = configuredPartials.get(partial) ?? readSourceText(path);
			} catch (error) {
				throw new DiscoError("TEMPLATE_PARSE", `${name}: parse: partial "${partial}": ${errorMessage(error)}`);
			}
			pending.push({ label: sourceName(name, partial), text: found[partial] ?? "" });
		}
	}

	return found;
}
