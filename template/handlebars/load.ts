import { dirname, join } from "node:path";
import { runInThisContext } from "node:vm";
import Handlebars from "handlebars";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { TemplateConfig } from "../config/index.ts";
import { createFunctions, preloadFunctions } from "../functions/index.ts";
import { builtins } from "../gotmpl/index.ts";
import { readPartials } from "../render/partials.ts";
import { createRecorder, type RenderingWorld } from "../render/recorder.ts";
import type { Renderer } from "../render/renderer.ts";
import { readSourceText } from "../render/source-text.ts";
import { type CompileAnswer, type CompileQuestion, lineOf } from "./compile.ts";
import { compileAside } from "./compile-aside.ts";
import { eachHelper, functionHelpers, HelperError, logHelper, scratchHelpers, type Work } from "./helpers.ts";
import { plainOf, roundsMax } from "./plain.ts";
import { createProgress } from "./progress.ts";

type Compile = (question: CompileQuestion) => Promise<CompileAnswer>;

/** Handlebars' own helpers, which templates can use in addition to ours. */
const ownHelpers = ["if", "unless", "each", "with", "lookup", "log"];

/** Names for which Handlebars' own helper is used, although Go has a function with the same name. */
const shadowed = new Set(["with", "if"]);

/**
 * Loads a Handlebars template with the functions of Go templates as helpers (HANDLEBARS.md).
 *
 * Error: `TEMPLATE_PARSE` (`SOURCE: parse: template: :LINE: REASON`); executions fail with `TEMPLATE_EXECUTE`.
 */
export async function loadHandlebarsTemplate(
	name: string,
	text: string,
	config: TemplateConfig,
	world: RenderingWorld,
	compile: Compile = compileAside,
): Promise<Renderer> {
	if (config.leftDelimiter !== "{{" || config.rightDelimiter !== "}}") {
		throw new DiscoError(
			"TEMPLATE_PARSE",
			`${name}: parse: Handlebars templates cannot have other delimiters; remove left_delimiter and right_delimiter`,
		);
	}
	const engine = Handlebars.create();
	const partials = await namedPartials(compile, name, text, config);
	await preloadFunctions([text, ...Object.values(partials)].join("\n"));
	const recorder = createRecorder(world, {
		text,
		sandboxPath: config.sandboxPath,
		executeNamed: (template) => {
			throw new Error(`executeTemplate ${JSON.stringify(template)}: use {{> ${template}}} in Handlebars`);
		},
	});
	const goFunctions = createFunctions(recorder.context, config.functionDenylist);
	const functions = new Map([...builtins, ...goFunctions]);
	for (const own of shadowed) functions.delete(own);
	const progress = createProgress();
	const work: Work = { progress, roundsLeft: roundsMax };
	const helpers = {
		...functionHelpers(functions, recorder.called, work),
		...scratchHelpers(recorder.context.scratch, work),
		...logHelper(world.log, name, work),
		...eachHelper(work),
	};
	engine.registerHelper(helpers);
	const options = {
		noEscape: true,
		strict: config.errorOnMissingKey,
		knownHelpersOnly: true,
		knownHelpers: Object.fromEntries([...ownHelpers, ...Object.keys(helpers)].map((known) => [known, true])),
	};
	const { code, error } = await compile({ name, text, options });
	if (code === undefined) throw new DiscoError("TEMPLATE_PARSE", error ?? name);
	const compiled = templateOf(engine, code);
	for (const [partial, source] of Object.entries(partials)) {
		const answer = await compile({ name, text: source, options });
		// Handlebars reports the mistake of a partial when it is used, which may never happen.
		engine.registerPartial(
			partial,
			answer.code === undefined ? engine.compile(source, options) : templateOf(engine, answer.code),
		);
	}
	return {
		name,
		text,
		recorder,
		functions: goFunctions,
		async render(data, pacer) {
			progress.reset();
			work.roundsLeft = roundsMax;
			const context = plainOf(data ?? new Map());
			for (;;) {
				const text = executed(name, () => progress.attempt(() => compiled(context), pacer.due));
				if (text !== undefined) return text;
				await pacer.rest();
			}
		},
	};
}

/** Turns the JavaScript that Handlebars has generated into a template, as `Handlebars.compile` does. */
function templateOf(engine: typeof Handlebars, code: string): Handlebars.TemplateDelegate {
	return engine.template(runInThisContext(`(${code})`) as TemplateSpecification);
}

function executed<T>(name: string, run: () => T): T {
	try {
		return run();
	} catch (error) {
		if (error instanceof RangeError && /call stack/.test(error.message)) {
			const reason = "partials include each other too deeply; does one include itself?";
			throw new DiscoError("TEMPLATE_EXECUTE", `${name}: execute: template: ${reason}`, { cause: error });
		}
		const place = error instanceof HelperError ? "" : `:${lineOf(error) ?? 0}: `;
		throw new DiscoError("TEMPLATE_EXECUTE", `${name}: execute: template: ${place}${errorMessage(error)}`, {
			cause: error,
		});
	}
}

/**
 * Returns the texts of all partials that the template and its partials use. They come from `partials`, or from `NAME.hbs` next to
 * the template.
 */
async function namedPartials(
	compile: Compile,
	name: string,
	text: string,
	config: TemplateConfig,
): Promise<Record<string, string>> {
	const shared = new Map(readPartials(config).map((file) => [file.name.replace(/\.[^.]+$/, ""), file.text]));
	const found: Record<string, string> = {};
	const open = [text];
	for (let source = open.pop(); source !== undefined; source = open.pop()) {
		const { partials = [], error: mistake } = await compile({ name, text: source });
		if (mistake !== undefined) throw new DiscoError("TEMPLATE_PARSE", mistake);
		for (const partial of partials) {
			if (Object.hasOwn(found, partial)) continue;
			const path = join(dirname(name), `${partial}.hbs`);
			try {
				found[partial] = shared.get(partial) ?? readSourceText(path);
			} catch (error) {
				throw new DiscoError("TEMPLATE_PARSE", `${name}: parse: partial "${partial}": ${errorMessage(error)}`);
			}
			open.push(found[partial] ?? "");
		}
	}
	return found;
}
