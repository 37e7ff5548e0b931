import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { showInvisible } from "../../lib/text/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import { preloadFunctions } from "../functions/index.ts";
import { endLastSection } from "../haproxy/index.ts";
import { collectAdvice } from "../render/error-advice.ts";
import { forEachTemplate } from "../render/for-each.ts";
import { loadGoTemplate } from "../render/go-template.ts";
import type { RenderingDependencies } from "../render/recorder.ts";
import type { Renderer } from "../render/renderer.ts";
import { redactError } from "../render/secret-errors.ts";
import { attachExcerpt } from "../render/source-excerpt.ts";
import { readExactSourceText, readSourceText } from "../render/source-text.ts";
import type { Template } from "../runner/index.ts";
import { withFunctionAdvice } from "./function-advice.ts";
import { withoutValueMarks } from "./value-marks.ts";

/**
 * Reads and parses a template in its language. Errors: `TEMPLATE_SOURCE` (no source, two sources, or an unreadable
 * source) and `TEMPLATE_PARSE`. Each message begins with the source.
 */
export async function loadTemplate(config: TemplateConfig, deps: RenderingDependencies): Promise<Template> {
	// consul-template has no Handlebars, so there are no texts to keep.
	const explainsErrors = !deps.compat || config.engine === "handlebars";

	try {
		const template = await parseTemplate(config, deps);
		return {
			...template,
			execute: async (lookup, pacer) => {
				const rendering = await template.execute(lookup, pacer);
				if ("failed" in rendering.result) {
					const { failed } = rendering.result;
					const redact = redactError(failed, rendering, lookup);
					if (explainsErrors) {
						failed.message += redact(collectAdvice(failed, { used: rendering.used, lookup }));
						attachExcerpt(failed, redact);
					}
					showInvisibleIn(failed);
				}

				return deps.compat ? rendering : withoutValueMarks(rendering, lookup);
			},
		};
	} catch (error) {
		if (error instanceof Error) {
			if (explainsErrors) {
				error.message = await withFunctionAdvice(error.message + collectAdvice(error), config.engine);
				attachExcerpt(error);
			}
			showInvisibleIn(error);
		}
		throw error;
	}
}

/**
 * Makes invisible characters in an error message visible. Errors quote values, and the cause is often an invisible
 * byte-order mark or carriage return in such a value.
 */
function showInvisibleIn(error: Error): void {
	error.message = showInvisible(error.message);
}

async function parseTemplate(config: TemplateConfig, deps: RenderingDependencies): Promise<Template> {
	if (config.forEach !== undefined) await preloadFunctions(`${config.forEach} ${config.destination}`);
	const renderer = await loadRenderer(config, deps);
	if (config.forEach !== undefined) return forEachTemplate(renderer, config, config.forEach, deps.log);

	const { name, text, recorder, render } = renderer;
	const execute: Template["execute"] = async (lookup, pacer) => {
		const rendering = await recorder.render(lookup, async () => endLastSection(await render(null, pacer)));
		return deps.completeServers?.(rendering, lookup, name, config.destination) ?? rendering;
	};
	return { name, text, execute };
}

async function loadRenderer(config: TemplateConfig, deps: RenderingDependencies): Promise<Renderer> {
	const { name, text } = readSource(config, deps.compat);
	if (config.engine === "go") return loadGoTemplate(name, text, config, deps);
	const { loadHandlebarsTemplate } = await import("../handlebars/index.ts");
	return loadHandlebarsTemplate(name, text, config, deps);
}

function readSource(config: TemplateConfig, compat: boolean): { readonly name: string; readonly text: string } {
	const { source, contents } = config;
	if ((source ?? "") === "" && contents === undefined) {
		throw new DiscoError(
			"TEMPLATE_SOURCE",
			`template for "${config.destination}" has no source; set source or contents`,
		);
	}
	if (source !== undefined && source !== "" && contents !== undefined) {
		throw new DiscoError("TEMPLATE_SOURCE", `${source}: set source or contents, not both`);
	}

	if (contents !== undefined) return { name: "(dynamic)", text: contents };
	const path = source ?? "";
	try {
		return { name: path, text: compat ? readExactSourceText(path) : readSourceText(path) };
	} catch (error) {
		const reason = errorCode(error) === "ENOENT" ? "no such file" : errorMessage(error);
		throw new DiscoError("TEMPLATE_SOURCE", `${path}: cannot read the template: ${reason}`, { cause: error });
	}
}
