import type { TemplateConfig } from "../config/index.ts";
import type { Template } from "../runner/index.ts";

/** A template that can be replaced while the runner is using it. */
export interface Replaceable {
	/** The template to pass to the runner. It delegates to the current one. */
	readonly template: Template;
	readonly config: TemplateConfig;
	current(): Template;
	replace(replacement: Template): void;
}

export function replaceableTemplate(first: Template, config: TemplateConfig): Replaceable {
	let current = first;

	return {
		config,
		template: {
			name: first.name,
			get text() {
				return current.text;
			},
			execute: (lookup, pacer) => current.execute(lookup, pacer),
		},
		current: () => current,
		replace(replacement) {
			current = replacement;
		},
	};
}
