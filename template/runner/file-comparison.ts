import { comparisonIntervalMs, explainForeignFiles } from "../../lib/apply/foreign-files.ts";
import { type Timer, untilNextTickMs } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { CommandContext } from "./command-context.ts";
import { asDiscoError } from "./errors.ts";
import type { TemplateState } from "./template-state.ts";

/**
 * Finds the templates whose files somebody else has changed or deleted. It skips those whose data may be outdated,
 * because a file can be changed on purpose while the agent is down.
 */
export class FileComparison {
	readonly #states: readonly TemplateState[];
	readonly #context: CommandContext;
	readonly #isBusy: (state: TemplateState) => boolean;
	readonly #suspects = new Set<TemplateState>();
	readonly #replaced = new Set<TemplateState>();
	#timer: Timer | undefined;

	constructor(states: readonly TemplateState[], context: CommandContext, isBusy: (state: TemplateState) => boolean) {
		this.#states = states.filter(({ spec }) => spec.compare !== undefined);
		this.#context = context;
		this.#isBusy = isBusy;
	}

	start(): void {
		const { clock, onNotice } = this.#context;
		if (this.#states.length === 0) return;

		this.#timer = clock.after(untilNextTickMs(comparisonIntervalMs, clock), () => {
			this.start();
			this.#look().catch((thrown: unknown) => onNotice(asDiscoError(thrown)));
		});
	}

	stop(): void {
		this.#timer?.cancel();
	}

	/** Runs outside of the passes, because a pass would wake an idle balancer. So it can meet one of our own writes. */
	async #look(): Promise<void> {
		for (const state of this.#states) {
			const found = await this.#compare(state);
			if (found !== undefined && found.foreign.length > 0 !== state.isContested) this.#suspects.add(state);
		}
		if (this.#suspects.size + this.#replaced.size > 0) this.#context.onDue();
	}

	/** Returns the templates that must write their text again. Call it in a pass. */
	async takeDue(): Promise<readonly TemplateState[]> {
		const due: TemplateState[] = [];
		for (const state of this.#suspects) {
			this.#suspects.delete(state);
			const found = await this.#compare(state);
			if (found === undefined) continue;

			if (found.foreign.length === 0 || found.mayRewrite) due.push(state);
			else if (!state.isContested) {
				const error = new DiscoError("DESTINATION_CONTESTED", explainForeignFiles(found.foreign));
				state.failed(error);
				this.#context.onNotice(error);
			}
		}
		return due;
	}

	/** Returns the templates whose files were replaced and put back, so that their programs must load them again. */
	takeReplaced(): readonly TemplateState[] {
		return [...this.#replaced].filter((state) => !this.#isBusy(state) && this.#replaced.delete(state));
	}

	async #compare(state: TemplateState) {
		const { isFresh } = state;
		const found = this.#isBusy(state) ? undefined : await state.spec.compare?.();
		// Loading a file again writes nothing, so it needs no fresh data.
		if (found?.wasReplaced && !state.spec.needsChange) this.#replaced.add(state);
		return isFresh ? found : undefined;
	}
}
