import type { Logger } from "../../lib/log/index.ts";
import type { Template } from "../runner/index.ts";

/** Knows which templates have used a secret. A template stays marked, because its previous file is part of each diff. */
export class SecretFiles {
	readonly #templates: readonly Template[];
	readonly #marked = new Set<number>();
	readonly #warned = new Set<number>();

	constructor(templates: readonly Template[]) {
		this.#templates = templates;
	}

	/** Returns the template at a position, which is marked when an execution uses a secret. */
	observed(position: number): Template {
		const template = this.#templates[position] as Template;
		return {
			name: template.name,
			// A reload of the source replaces the text.
			get text() {
				return template.text;
			},
			execute: async (lookup, pacer) => {
				const rendering = await template.execute(lookup, pacer);
				if (rendering.used.some(({ secret }) => secret !== undefined)) this.#marked.add(position);
				return rendering;
			},
		};
	}

	has(position: number): boolean {
		return this.#marked.has(position);
	}

	/** Warns that all users can read a template's file. */
	warnOnce(position: number, destination: string, log: Logger): void {
		if (this.#warned.has(position)) return;
		this.#warned.add(position);
		log.warn(`${destination} has secrets, and all users can read it; set perms in its template block, such as "0640"`);
	}
}
