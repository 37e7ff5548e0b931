import { errorCode } from "../../lib/errors.ts";
import type { RuntimeConfig, TemplateConfig } from "../config/index.ts";
import type { RenderingDependencies } from "../render/recorder.ts";
import { type Replaceable, replaceableTemplate } from "../render/replaceable.ts";
import type { Template } from "../runner/index.ts";
import { loadTemplate } from "./load-template.ts";
import type { Member, Unit } from "./unit.ts";

/** The loaded templates of a configuration. */
export interface LoadedUnits {
	/** One unit for each standalone template, followed by one for each group. */
	readonly units: readonly Unit[];
	/** The templates that are reloaded when their source changes. */
	readonly replaceable: readonly Replaceable[];
}

/**
 * Loads all templates. A template that cannot be loaded is reported when it is rendered, and does not stop the others.
 * With `strict`, it is an error instead. Errors: those of `loadTemplate`.
 */
export async function loadUnits(
	config: RuntimeConfig,
	deps: RenderingDependencies,
	{ strict, reloads }: { readonly strict: boolean; readonly reloads: boolean },
): Promise<LoadedUnits> {
	const units: Unit[] = [];
	const replaceable: Replaceable[] = [];

	async function loadMember(template: TemplateConfig): Promise<Member> {
		const loaded = await loadTemplate(template, deps).catch((error: unknown) => {
			// `-compat` implies `strict`, but a syntax error is still tolerated if `error_fatal` is false. This matches
			// consul-template, which does not parse a template until it executes it.
			const isTolerated = config.compat && template.errorFatal === false && errorCode(error) === "TEMPLATE_PARSE";
			if (strict && !isTolerated) throw error;
			return brokenTemplate(template, error);
		});

		if (!reloads || template.source === undefined) return { template: loaded, config: template };
		const reloadable = replaceableTemplate(loaded, template);
		replaceable.push(reloadable);
		return { template: reloadable.template, config: template };
	}

	for (const template of config.templates) {
		const wait = template.wait ?? config.wait;
		units.push({ group: undefined, members: [await loadMember(template)], actions: template, wait });
	}

	for (const { name, templates, actions, wait = config.wait } of config.groups) {
		const members: Member[] = [];
		for (const template of templates) members.push(await loadMember(template));
		units.push({ group: name, members, actions, wait });
	}

	return { units, replaceable };
}

/** Returns a placeholder for a template that could not be loaded. Each execution fails with the load error. */
function brokenTemplate(config: TemplateConfig, error: unknown): Template {
	const failed = error instanceof Error ? error : new Error(String(error));
	return {
		name: config.source ?? "(dynamic)",
		text: "",
		execute: () => ({ used: [], missing: [], result: { failed } }),
	};
}
