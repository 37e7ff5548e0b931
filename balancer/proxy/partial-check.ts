import { failedPartialWord } from "../../template/functions/nested-template.ts";
import { extractStructure } from "../../template/haproxy/index.ts";
import type { Template } from "../../template/runner/index.ts";

/**
 * A partial is a fragment of configuration that the user adds to the built-in template. The template wraps each
 * included partial in two comment lines, the first of which also gives the fallback to use if the partial is invalid:
 *
 *     # partial auth.tpl in route_3, or else: http-request deny deny_status 503 if TRUE
 *     ...
 *     # end of partial
 *
 * Shared partials, such as `frontend.tpl`, apply to all routes and have no "in BACKEND".
 */

/** A partial that was left out of the balancer's configuration. */
export interface PartialFailure {
	/** Name of its file. */
	readonly name: string;
	readonly reason: string;
	/** The backends that reject all requests as a result; `all` means every HTTP backend. */
	readonly disabledBackends: ReadonlySet<string> | "all";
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
	/** The configuration line that replaces the body if the partial is invalid. It may be empty. */
	readonly fallback: string;
	readonly body: string;
	/** Why the partial could not be rendered, if it failed as a template. */
	readonly failure: string | undefined;
}

/** What is used in place of a partial that the proxy rejects. */
interface Replacement {
	/** `previous`: the partial's last working text. `fallback`: the line from the block's opening comment. */
	readonly by: "previous" | "fallback";
	readonly reason: string;
}

/** The replacements by partial name. */
type Replacements = ReadonlyMap<string, Replacement>;

const blockPattern = /^(\t*# partial (\S+)(?: in (\S+))?, or else:(.*))\n([\s\S]*?)(?=^\t*# end of partial$)/gm;
const failurePattern = new RegExp(`^${failedPartialWord} (.*)$`, "m");
/** The order in which the shared partials are checked, because later ones may refer to what earlier ones define. */
const sharedOrder = ["global.tpl", "frontend.tpl", "backend.tpl"];

/**
 * Removes invalid partials from the proxy's configuration, so that one bad partial disables only the routes that use
 * it, instead of the whole configuration. It finds them by adding the partials one at a time, and having HAProxy or
 * nginx validate the file after each.
 */
export class PartialCheck {
	/** Returns why the program rejects a file; undefined if the file is valid. */
	readonly #checkFile: (text: string) => Promise<string | undefined>;
	/** The last configuration that was checked, without its server lines. Changes to servers need no new check. */
	#checkedStructure: string | undefined;
	#replacements: Replacements = new Map();
	/** The bodies of the shared partials in the last file, by `head`. Undefined before the first file. */
	#previousBodies: ReadonlyMap<string, string> | undefined;
	#failures: readonly PartialFailure[] = [];

	constructor(check: (text: string) => Promise<string | undefined>) {
		this.#checkFile = check;
	}

	get failures(): readonly PartialFailure[] {
		return this.#failures;
	}

	/** Returns the rendered text without its invalid partials. */
	async repair(text: string): Promise<string> {
		const blocks = [...text.matchAll(blockPattern)].map(parseBlock);
		const structure = blocks.length === 0 ? "" : extractStructure(text);
		if (structure !== this.#checkedStructure) {
			this.#replacements = blocks.length === 0 ? new Map() : await this.#findReplacements(text, blocks);
			this.#checkedStructure = structure;
		}

		const replacements = this.#replacements;
		const repaired = this.#applyReplacements(text, replacements);
		const shared = blocks.filter(({ backend }) => backend === undefined);
		this.#previousBodies = new Map(shared.map((block) => [block.head, this.#effectiveBody(block, replacements)]));

		const failures = collectFailures(blocks, replacements);
		// Keep the same empty array while nothing fails, so that callers can detect changes by identity.
		if (failures.length > 0 || this.#failures.length > 0) this.#failures = failures;
		return repaired;
	}

	async #findReplacements(text: string, blocks: readonly Block[]): Promise<Replacements> {
		const check = (replacements: Replacements) => this.#checkFile(this.#applyReplacements(text, replacements));
		if ((await check(new Map())) === undefined) return new Map();

		// Start with every partial replaced by its fallback.
		const present = new Set(blocks.map(({ name }) => name));
		const names = new Set([...sharedOrder.filter((name) => present.has(name)), ...present]);
		const chosen = new Map<string, Replacement>([...names].map((name) => [name, { by: "fallback", reason: "" }]));
		// If the file is invalid even without partials, the error is elsewhere. Leave the file as it is, so that the
		// proxy's own error is reported.
		if ((await check(chosen)) !== undefined) return new Map();

		// Restore one partial at a time, and replace it again if that makes the file invalid.
		for (const name of names) {
			const shared = blocks.filter((block) => block.name === name && block.backend === undefined);
			chosen.delete(name);
			const renderFailure = shared.find(({ failure }) => failure !== undefined)?.failure;
			const reason = renderFailure ?? (await check(chosen));
			if (reason === undefined) continue;

			// For a shared partial, prefer its last working text, because a typo must not disable all sites of a running
			// balancer.
			const hasPrevious = shared.length > 0 && this.#previousBodies && this.#replacements.get(name)?.by !== "fallback";
			if (hasPrevious) {
				chosen.set(name, { by: "previous", reason });
				const previousWorks = (await check(chosen)) === undefined;
				if (previousWorks) continue;
			}

			chosen.set(name, { by: "fallback", reason });
		}

		return chosen;
	}

	#applyReplacements(text: string, replacements: Replacements): string {
		return text.replace(blockPattern, (...match) => {
			const block = parseBlock(match);
			return `${block.head}\n${this.#effectiveBody(block, replacements)}`;
		});
	}

	#effectiveBody({ head, name, backend, fallback, body, failure }: Block, replacements: Replacements): string {
		const by = replacements.get(name)?.by;
		if (by === "previous") return this.#previousBodies?.get(head) ?? "";

		// A route's partial that failed to render is replaced in that route only.
		const hasFailedInRoute = backend !== undefined && failure !== undefined;
		return by === "fallback" || hasFailedInRoute ? `\t${fallback}\n` : body;
	}
}

/** Returns a template that passes each complete rendering through `repair`. */
export function withRepair(template: Template, repair: (text: string) => Promise<string>): Template {
	return {
		name: template.name,
		// A getter, because the template's text changes when its source file is reloaded.
		get text() {
			return template.text;
		},
		async execute(lookup, pacer) {
			const rendering = await template.execute(lookup, pacer);
			if (rendering.missing.length > 0 || !("text" in rendering.result)) return rendering;
			return { ...rendering, result: { text: await repair(rendering.result.text) } };
		},
	};
}

function parseBlock([, head = "", name = "", backend, fallback = "", body = ""]: readonly (
	| string
	| undefined
)[]): Block {
	return { head, name, backend, fallback: fallback.trim(), body, failure: failurePattern.exec(body)?.[1] };
}

function collectFailures(blocks: readonly Block[], replacements: Replacements): readonly PartialFailure[] {
	const failures = new Map<string, PartialFailure & { disabledBackends: Set<string> | "all" }>();
	for (const { name, backend, fallback, failure } of blocks) {
		const replacement = replacements.get(name);
		const reason = replacement?.reason ?? failure;
		if (reason === undefined) continue;

		const keepsPrevious = replacement?.by === "previous";
		const key = `${name} ${reason}`;
		const entry = failures.get(key) ?? { name, reason, disabledBackends: new Set<string>(), keepsPrevious };
		failures.set(key, entry);

		// Routes keep working if the previous text is used, or if the partial is simply omitted.
		if (keepsPrevious || fallback === "" || entry.disabledBackends === "all") continue;
		entry.disabledBackends = backend === undefined ? "all" : entry.disabledBackends.add(backend);
	}

	return [...failures.values()];
}
