import { failedPartialWord } from "../../functions/nested-template.ts";
import { structureOf } from "../../haproxy/index.ts";
import type { Template } from "../../runner/index.ts";

/** A partial that was left out of the balancer's configuration. */
export interface PartialFault {
	/** Name of its file. */
	readonly name: string;
	readonly reason: string;
	/** The backends that reject all requests as a result; "all" means every HTTP backend. */
	readonly closes: ReadonlySet<string> | "all";
	/** Whether the balancer keeps using the partial's previous text. */
	readonly keepsPrevious: boolean;
}

/** A section of the rendered file in which the template has included a partial. */
interface Block {
	/** The comment line that opens the block. */
	readonly head: string;
	readonly name: string;
	/** Undefined for the partials that all routes share. */
	readonly backend: string | undefined;
	readonly fallback: string;
	readonly body: string;
	/** Why the partial could not be executed. */
	readonly failure: string | undefined;
}

/** The substitute for a partial that the balancer rejects. */
interface Replacement {
	readonly by: "previous" | "fallback";
	readonly reason: string;
}

type Replacements = ReadonlyMap<string, Replacement>;

const blockPattern = /^(\t*# partial (\S+)(?: in (\S+))?, or else:(.*))\n([\s\S]*?)(?=^\t*# end of partial$)/gm;
const failurePattern = new RegExp(`^${failedPartialWord} (.*)$`, "m");
/** Later partials may refer to what earlier ones define. */
const sharedOrder = ["global.tpl", "frontend.tpl", "backend.tpl"];

/**
 * Removes invalid partials from the balancer's configuration, so that they affect only the routes that they may
 * protect. It finds them by adding the partials one at a time, and having HAProxy or nginx check the file after each.
 */
export class PartialCheck {
	/** Returns why the program rejects a file; undefined if the file is valid. */
	readonly #refusal: (text: string) => Promise<string | undefined>;
	#checked: string | undefined;
	#replacements: Replacements = new Map();
	/** The bodies of the shared partials in the last file, by `head`. Undefined before the first file. */
	#previous: ReadonlyMap<string, string> | undefined;
	#faults: readonly PartialFault[] = [];

	constructor(refusal: (text: string) => Promise<string | undefined>) {
		this.#refusal = refusal;
	}

	get failures(): readonly PartialFault[] {
		return this.#faults;
	}

	/** Returns the rendered text without its invalid partials. */
	async mended(text: string): Promise<string> {
		const blocks = [...text.matchAll(blockPattern)].map(blockOf);
		const structure = blocks.length === 0 ? "" : structureOf(text);
		if (structure !== this.#checked) {
			this.#replacements = blocks.length === 0 ? new Map() : await this.#search(text, blocks);
			this.#checked = structure;
		}

		const replacements = this.#replacements;
		const repaired = this.#composed(text, replacements);
		const shared = blocks.filter(({ backend }) => backend === undefined);
		this.#previous = new Map(shared.map((block) => [block.head, this.#bodyOf(block, replacements)]));

		const faults = faultsOf(blocks, replacements);
		if (faults.length > 0 || this.#faults.length > 0) this.#faults = faults;
		return repaired;
	}

	async #search(text: string, blocks: readonly Block[]): Promise<Replacements> {
		const refusal = (replacements: Replacements) => this.#refusal(this.#composed(text, replacements));
		if ((await refusal(new Map())) === undefined) return new Map();

		const present = new Set(blocks.map(({ name }) => name));
		const names = new Set([...sharedOrder.filter((name) => present.has(name)), ...present]);
		const found = new Map<string, Replacement>([...names].map((name) => [name, { by: "fallback", reason: "" }]));
		// If the file is invalid even without partials, the error is elsewhere, and the balancer will report where.
		if ((await refusal(found)) !== undefined) return new Map();

		for (const name of names) {
			const shared = blocks.filter((block) => block.name === name && block.backend === undefined);
			found.delete(name);
			const reason = shared.find(({ failure }) => failure !== undefined)?.failure ?? (await refusal(found));
			if (reason === undefined) continue;

			// Prefer the previous text, because a typo must not disable all sites of a running balancer.
			const hasPrevious = shared.length > 0 && this.#previous && this.#replacements.get(name)?.by !== "fallback";
			if (!hasPrevious || (await refusal(found.set(name, { by: "previous", reason }))) !== undefined)
				found.set(name, { by: "fallback", reason });
		}
		return found;
	}

	#composed(text: string, replacements: Replacements): string {
		return text.replace(blockPattern, (...match) => {
			const block = blockOf(match);
			return `${block.head}\n${this.#bodyOf(block, replacements)}`;
		});
	}

	#bodyOf({ head, name, backend, fallback, body, failure }: Block, replacements: Replacements): string {
		const by = replacements.get(name)?.by;
		if (by === "previous") return this.#previous?.get(head) ?? "";
		const isReplaced = by === "fallback" || (backend !== undefined && failure !== undefined);
		return isReplaced ? `\t${fallback}\n` : body;
	}
}

/** Returns a template that passes each complete rendering through `repair`. */
export function mendedTemplate(template: Template, mend: (text: string) => Promise<string>): Template {
	return {
		name: template.name,
		// A reload of the source replaces the text.
		get text() {
			return template.text;
		},
		async execute(lookup, pacer) {
			const rendering = await template.execute(lookup, pacer);
			if (rendering.missing.length > 0 || !("text" in rendering.result)) return rendering;
			return { ...rendering, result: { text: await mend(rendering.result.text) } };
		},
	};
}

function blockOf([, head = "", name = "", backend, fallback = "", body = ""]: readonly (string | undefined)[]): Block {
	return { head, name, backend, fallback: fallback.trim(), body, failure: failurePattern.exec(body)?.[1] };
}

function faultsOf(blocks: readonly Block[], replacements: Replacements): readonly PartialFault[] {
	const faults = new Map<string, PartialFault & { closes: Set<string> | "all" }>();
	for (const { name, backend, fallback, failure } of blocks) {
		const replacement = replacements.get(name);
		const reason = replacement?.reason ?? failure;
		if (reason === undefined) continue;

		const keepsPrevious = replacement?.by === "previous";
		const key = `${name} ${reason}`;
		const fault = faults.get(key) ?? { name, reason, closes: new Set<string>(), keepsPrevious };
		faults.set(key, fault);
		if (keepsPrevious || fallback === "" || fault.closes === "all") continue;
		fault.closes = backend === undefined ? "all" : fault.closes.add(backend);
	}

	return [...faults.values()];
}
