import { DiscoError, type ErrorCode, errorMessage } from "../../lib/errors.ts";
import type { TemplateConfig } from "../config/index.ts";
import { createFunctions, isPure, isReadFunction, preloadFunctions } from "../functions/index.ts";
import { type Budget, newBudget, parse, rejectSwappedSearches, type Source, strictPrintf } from "../gotmpl/index.ts";
import { collectAdvice } from "./error-advice.ts";
import { type Partial, readPartials } from "./partials.ts";
import { createRecorder, type RenderingDependencies } from "./recorder.ts";
import type { Renderer } from "./renderer.ts";

/**
 * Loads a Go template. Error: `TEMPLATE_PARSE` (`SOURCE: parse: template: :LINE: REASON`). Executions can fail with
 * `TEMPLATE_EXECUTE` (`SOURCE: execute: template: :LINE:COLUMN: ...`).
 */
export async function loadGoTemplate(
	name: string,
	text: string,
	config: TemplateConfig,
	deps: RenderingDependencies,
): Promise<Renderer> {
	/** The partials that cannot be used, each with the reason. */
	const brokenPartials = new Map<string, string>();
	const isolatesPartials = deps.isolatesPartials === true;
	const partials = readPartials(
		config,
		isolatesPartials ? (file, reason) => brokenPartials.set(file, reason) : undefined,
	);
	const texts = [text, ...partials.map((partial) => partial.text), ...brokenPartials.values()];
	await preloadFunctions(texts.join("\n"));

	let budget: Budget = newBudget();
	const recorder = createRecorder(deps, {
		text,
		template: { text: texts.join("\n"), destination: config.destination },
		sandboxPath: config.sandboxPath,
		executeNamed(template, data) {
			if (brokenPartials.has(template)) throw new Error(brokenPartials.get(template));
			if (!parsed.templates.includes(template)) {
				throw new Error(`template: no template ${JSON.stringify(template)} associated with template ""`);
			}
			return parsed.execute({ ...options, template, data, budget });
		},
	});
	const functions = createFunctions(recorder.context, config.functionDenylist);
	if (!deps.compat) {
		functions.set("printf", strictPrintf);
		rejectSwappedSearches(functions);
	}
	const missingKey = config.errorOnMissingKey ? ("error" as const) : ("zero" as const);

	const { leftDelimiter, rightDelimiter } = config;
	const syntax = { functions, leftDelimiter, rightDelimiter, isStrict: !deps.compat };
	// Parse each partial separately, so that one with a syntax error can be left out instead of failing the whole
	// template.
	for (const partial of isolatesPartials ? partials : []) {
		try {
			parse({ ...syntax, name: partial.name, text: partial.text });
		} catch (error) {
			brokenPartials.set(partial.name, errorMessage(error) + (error instanceof Error ? collectAdvice(error) : ""));
		}
	}

	const shared = partials.filter((partial) => !brokenPartials.has(partial.name));
	const parsed = withErrorPrefix(`${name}: parse`, "TEMPLATE_PARSE", () =>
		parse({ ...syntax, name: "", text, shared }),
	);
	const onCall = (offset: number, source: Source | undefined) =>
		recorder.beforeCall(source === undefined ? offset : { offset, source: source as Partial });
	const options = {
		functions,
		missingKey,
		onCall,
		onResult: recorder.afterCall,
		memo: parsed.memo(isPure, { isRead: isReadFunction, ...recorder.reads }),
	};

	return {
		name,
		text: texts.join("\0"),
		recorder,
		functions,
		async render(data, pacer) {
			budget = newBudget();
			const withContext = <T>(run: () => T): T => withErrorPrefix(`${name}: execute`, "TEMPLATE_EXECUTE", run);
			const execution = withContext(() => parsed.start({ ...options, data, budget }));
			// Execute in time slices, so that a large template does not block the event loop.
			while (!withContext(() => execution.advance(pacer.isSliceOver))) await pacer.startNextSlice();
			return execution.output();
		},
	};
}

/** Runs a function and rethrows any error as a `DiscoError` with this code, and with `prefix` before its message. */
function withErrorPrefix<T>(prefix: string, code: ErrorCode, run: () => T): T {
	try {
		return run();
	} catch (error) {
		throw new DiscoError(code, `${prefix}: ${errorMessage(error)}`, { cause: error });
	}
}
