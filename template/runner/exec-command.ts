import { Applier } from "../../lib/apply/applier.ts";
import type { Purpose } from "../../lib/apply/steps.ts";
import type { DiscoError } from "../../lib/errors.ts";
import { type CommandContext, isSameList, lastAttemptError, mostUrgent, slowCommandMs } from "./command-context.ts";
import { asDiscoError } from "./errors.ts";
import type { TemplateState } from "./template-state.ts";
import type { RunnerSettings } from "./types.ts";

/** `Revision.forExec` of each template. */
type Version = readonly object[];

/** Gives the `-exec` command or program the files of all templates. */
export class ExecCommand {
	readonly applier: Applier<Version>;
	readonly #settings: RunnerSettings;
	readonly #states: readonly TemplateState[];
	readonly #inherited: Version;
	/** The first run waits until all templates are rendered. */
	#stage: "unstarted" | "first" | "started" = "unstarted";
	#lastRun: { readonly startedAtMs: number; isOver: boolean } | undefined;
	/** Why a supervised program cannot be started, which ends the runner. */
	#crash: DiscoError | undefined;

	constructor(states: readonly TemplateState[], settings: RunnerSettings, context: CommandContext) {
		const { execMark } = settings;
		this.#settings = settings;
		this.#states = states;
		this.#inherited = states.map(({ files }) => files.inherited.forExec);

		this.applier = new Applier<Version>(
			{ ...context, name: "exec", inherited: { version: this.#inherited, isLoaded: true } },
			{
				isSame: isSameList,
				load: (version, purpose) => this.#load(version, purpose),
				observe: () => mostUrgent(states.map((state) => state.observe("exec"))),
				recordFor: () => execMark?.recordFor(states.map(({ text = "" }) => text)),
				onApplied: async () => execMark?.clear(),
				onFailure: ({ error }, purpose) => {
					if (this.#crash === undefined) context.onFailure(error, purpose, states);
					else this.applier.stop();
				},
				onGiveUp: () => context.onNotice(lastAttemptError("exec")),
			},
		);
	}

	get hasStarted(): boolean {
		return this.#stage !== "unstarted";
	}

	/** Whether a short command runs for the first time or is slow, so that the templates still count as waiting. */
	get isAwaited(): boolean {
		const { awaitsExec = false, clock } = this.#settings;
		const run = this.#lastRun;
		const isSlow = run !== undefined && !run.isOver && clock.monotonicMs() - run.startedAtMs >= slowCommandMs;
		return awaitsExec && (this.#stage === "first" || isSlow);
	}

	/**
	 * Starts, reloads or reruns `-exec` if necessary. Call it after each pass once all templates are rendered. A template
	 * that `isBusy` has a running command, and counts only after that. Rejects if a program cannot be started.
	 */
	async run(isBusy: (state: TemplateState) => boolean): Promise<void> {
		const { applier } = this;
		const wanted = applier.wanted ?? [];
		const version = this.#states.map((state, at) => (isBusy(state) ? wanted[at] : state.files.placed.forExec) ?? {});

		// A file that may still be rolled back causes no run, but a run for another reason loads it too.
		const hasChange = this.#states.some(({ files }, at) => !files.isUndecided && version[at] !== wanted[at]);
		if (hasChange || applier.isDue || !this.hasStarted) applier.want(version);
		if (!this.hasStarted) {
			this.#stage = "first";
			applier.retry({ reloads: true });
		}

		const before = applier.problem;
		const hasRun = await this.#advance();
		this.#stage = "started";
		if (applier.problem !== before && applier.problem !== undefined && hasChange)
			for (const [at, { counts }] of this.#states.entries()) if (version[at] !== wanted[at]) counts.failed++;

		// The balancer needs to hear of every rendering.
		const isSkipped = applier.problem?.error.code === "COMMAND_EXHAUSTED";
		if (hasRun && !isSkipped) return;
		const error = await this.#settings.onRendered(/* changed */ false, isSkipped);
		if (error !== undefined) applier.failedLate(error);
	}

	/** Replaces `run` while not all templates are rendered. Changes must wait for that, but a repair must not. */
	async runEarly(): Promise<void> {
		if (this.applier.isDue) await this.#advance();
	}

	async #advance(): Promise<boolean> {
		const before = this.#lastRun;
		await this.applier.advance();
		if (this.#crash !== undefined) throw this.#crash;
		return this.#lastRun !== before;
	}

	async #load(version: Version, { kind }: Purpose): Promise<void> {
		const { clock, onRendered, onEarlyRepair } = this.#settings;
		const isUnchangedStart = this.#stage === "first" && kind === "change" && isSameList(version, this.#inherited);
		const run = { startedAtMs: clock.monotonicMs(), isOver: false };
		this.#lastRun = run;

		const running = this.hasStarted ? onRendered(!isUnchangedStart) : onEarlyRepair?.();
		const error = await running?.catch((thrown: unknown) => {
			this.#crash = asDiscoError(thrown);
			return this.#crash;
		});
		run.isOver = true;
		for (const { spec } of this.#states) await spec.afterExec?.();
		if (error !== undefined) throw error;
	}
}
