import type { Logger } from "../../lib/log/index.ts";
import type { Template } from "../runner/index.ts";

/**
 * Tracks which templates have used a secret, so that their files are not shown in diffs. A template stays marked even
 * if it stops using secrets, because a diff also shows the previous file, which may still contain them.
 */
export class SecretFiles {
	readonly #templates: readonly Template[];
	readonly #marked = new Set<number>();
	readonly #warned = new Set<number>();

	constructor(templates: readonly Template[]) {
		this.#templates = templates;
	}

	/** Returns a wrapper around the template at `position`, which marks the template when an execution uses a secret. */
	trackedTemplate(position: number): Template {
		const template = this.#templates[position] as Template;

		return {
			name: template.name,
			// This is a getter because reloading the source replaces the text.
			get text() {
				return template.text;
			},
			execute: async (lookup, pacer) => {
				const rendering = await template.execute(lookup, pacer);
				if (rendering.used.some((each) => (each.secret ?? lookup(each)?.secrets) !== undefined))
					this.#marked.add(position);
				return rendering;
			},
		};
	}

	/** Returns whether the template at `position` has ever used a secret. */
	hasUsedSecret(position: number): boolean {
		return this.#marked.has(position);
	}

	/** Warns, once per template, that its file contains secrets and is world-readable. */
	warnOnce(position: number, destination: string, log: Logger): void {
		if (this.#warned.has(position)) return;
		this.#warned.add(position);
		log.warn(
			`${destination} contains secrets and is readable by all users; set perms in its template block, for example to "0640"`,
		);
	}
}
