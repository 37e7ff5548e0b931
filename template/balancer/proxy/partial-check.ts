import { failedPartialWord } from "../../functions/nested-template.ts";
import { structureOf } from "../../haproxy/index.ts";
import type { Template } from "../../runner/index.ts";

/** A partial that the balancer's file lacks. */
export interface PartialFault {
	/** Name of its file. */
	readonly name: string;
	readonly reason: string;
	/** The backends that refuse all requests instead; "all" if these are all with HTTP. */
	readonly closes: ReadonlySet<string> | "all";
	/** Whether the balancer goes on with the text that the partial had before. */
	readonly keepsPrevious: boolean;
}

/** The place where the template has included a partial. */
interface Block {
	/** The comment that begins it. */
	readonly head: string;
	readonly name: string;
	/** Undefined for the partials that all routes share. */
	readonly backend: string | undefined;
	readonly fallback: string;
	readonly body: string;
	/** Why the partial could not be executed. */
	readonly failure: string | undefined;
}

/** The replacement of a partial that the balancer refuses. */
interface Replacement {
	readonly by: "former" | "fallback";
	readonly reason: string;
}

type Replacements = ReadonlyMap<string, Replacement>;

const blockPattern = /^(\t*# partial (\S+)(?: in (\S+))?, or else:(.*))\n([\s\S]*?)(?=^\t*# end of partial$)/gm;
const failurePattern = new RegExp(`^${failedPartialWord} (.*)$`, "m");
/** Later partials may refer to what earlier ones define. */
const sharedOrder = ["global.tpl", "frontend.tpl", "backend.tpl"];

/**
 * Takes wrong partials out of the balancer's file, so that they cost only the routes that they may protect. It finds them by letting the
 * balancer's program check the file with one partial after the other.
 */
export class PartialCheck {
	/** Returns why the program refuses a file; undefined if it accepts it. */
	readonly #refusal: (text: string) => Promise<string | undefined>;
	#checked: string | undefined;
	#replacements: Replacements = new Map();
	/** The bodies of the shared partials in the last file, by their heads. Undefined before the first file. */
	#previous: ReadonlyMap<string, string> | undefined;
	#faults: readonly PartialFault[] = [];

	constructor(refusal: (text: string) => Promise<string | undefined>) {
		this.#refusal = refusal;
	}

	get faults(): readonly PartialFault[] {
		return this.#faults;
	}

	/** Returns the rendered text without its wrong partials. */
	async mended(text: string): Promise<string> {
		const blocks = [...text.matchAll(blockPattern)].map(blockOf);
		const structure = blocks.length === 0 ? "" : structureOf(text);
		if (structure !== this.#checked) {
			this.#replacements = blocks.length === 0 ? new Map() : await this.#search(text, blocks);
			this.#checked = structure;
		}
		const replacements = this.#replacements;
		const mended = this.#composed(text, replacements);
		const shared = blocks.filter(({ backend }) => backend === undefined);
		this.#previous = new Map(shared.map((block) => [block.head, this.#bodyOf(block, replacements)]));
		const faults = faultsOf(blocks, replacements);
		if (faults.length > 0 || this.#faults.length > 0) this.#faults = faults;
		return mended;
	}

	async #search(text: string, blocks: readonly Block[]): Promise<Replacements> {
		const refusal = (replacements: Replacements) => this.#refusal(this.#composed(text, replacements));
		if ((await refusal(new Map())) === undefined) return new Map();
		const present = new Set(blocks.map(({ name }) => name));
		const names = new Set([...sharedOrder.filter((name) => present.has(name)), ...present]);
		const found = new Map<string, Replacement>([...names].map((name) => [name, { by: "fallback", reason: "" }]));
		// The fault is in another part of the file, and the balancer will say where.
		if ((await refusal(found)) !== undefined) return new Map();
		for (const name of names) {
			const shared = blocks.filter((block) => block.name === name && block.backend === undefined);
			found.delete(name);
			const reason = shared.find(({ failure }) => failure !== undefined)?.failure ?? (await refusal(found));
			if (reason === undefined) continue;
			// A typing error must not close all sites of a running balancer.
			const hasPrevious = shared.length > 0 && this.#previous && this.#replacements.get(name)?.by !== "fallback";
			if (!hasPrevious || (await refusal(found.set(name, { by: "former", reason }))) !== undefined)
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
		if (by === "former") return this.#previous?.get(head) ?? "";
		const isReplaced = by === "fallback" || (backend !== undefined && failure !== undefined);
		return isReplaced ? `\t${fallback}\n` : body;
	}
}

/** Returns a template whose complete texts pass through `mend`. */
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
		const keepsPrevious = replacement?.by === "former";
		const key = `${name} ${reason}`;
		const fault = faults.get(key) ?? { name, reason, closes: new Set<string>(), keepsPrevious };
		faults.set(key, fault);
		if (keepsPrevious || fallback === "" || fault.closes === "all") continue;
		fault.closes = backend === undefined ? "all" : fault.closes.add(backend);
	}
	return [...faults.values()];
}
