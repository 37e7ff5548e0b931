import { Applier, isLacking } from "../../lib/apply/applier.ts";
import type { Failure, Observation, Problem, Purpose } from "../../lib/apply/steps.ts";
import { DiscoError } from "../../lib/errors.ts";
import { isShortage } from "../../lib/process/shortage.ts";
import { type CommandContext, isSameList, lastAttemptError, mostUrgent } from "./command-context.ts";
import { asDiscoError, dependsOnData } from "./errors.ts";
import type { Revision } from "./revisions.ts";
import type { TemplateState } from "./template-state.ts";

/** The revision of each template that shares the command. */
type Version = readonly Revision[];

/** An attempt in progress, with its rollback. */
export interface Round {
	readonly ended: Promise<void>;
	/** Resolves when the command is over. `verify` then waits for `allowVerify`. */
	readonly commandEnded: Promise<void>;
	readonly allowVerify: () => void;
}

/** Gives a program the files of the templates that share one command. A template without a command has its own. */
export class TemplateCommand {
	readonly states: readonly [TemplateState, ...TemplateState[]];
	readonly applier: Applier<Version>;
	readonly #context: CommandContext;
	#hasRun = false;
	#beforeVerify: (() => Promise<void>) | undefined;
	/** The templates whose `verify` has failed in the last attempt. */
	#unverified: readonly TemplateState[] = [];

	constructor(states: readonly [TemplateState, ...TemplateState[]], context: CommandContext) {
		const [{ spec }] = states;
		const { name } = spec.template;
		const version = states.map(({ files }) => files.inherited);
		const inherited = { version, isLoaded: !states.some((state) => state.spec.runsAtStart) };
		const mark = states.find((state) => state.spec.mark)?.spec.mark;

		this.states = states;
		this.#context = context;
		this.applier = new Applier<Version>(
			{ ...context, name, inherited },
			{
				isSame: isSameList,
				write: (version) => this.#write(version),
				load: (_, purpose) => this.#load(purpose),
				verify: (_, purpose, good) => this.#verify(purpose, good),
				observe: () => this.#observe(),
				fallbackFor: (failed, failure) => this.#fallbackFor(failed, failure),
				isBlameless: (_, { step }) =>
					this.#changedStates.every(({ files: { wanted } }) =>
						step === "verify" ? wanted.hasOnlyServers : wanted.hasOnlyInstances,
					),
				isEmpty: () => this.#lacksFiles,
				isRefusal: (error) => dependsOnData(error) && !isShortage(error),
				recordFor: (version) => mark?.recordFor(version.map(({ text = "" }) => text)),
				async onApplied() {
					for (const { files } of states) await files.accept();
				},
				onFailure: (failure, purpose) => this.#failed(failure, purpose),
				onPutBack: () => this.#putBack(),
				onGiveUp: () => context.onNotice(lastAttemptError(name)),
			},
		);
	}

	get isDue(): boolean {
		const { isDue, wanted = [], good = [] } = this.applier;
		if (!isDue || !isSameList(wanted, good)) return isDue;

		// The run at the start waits for all of its files, because they may be from an earlier boot.
		return this.#hasRun || this.states.every(({ text }) => text !== undefined) || isLacking(this.#observe());
	}

	/** Whether this template still waits for its first run of the command. Later runs are routine. */
	isAwaitedBy({ files }: TemplateState): boolean {
		const hasFirstChange = !files.isAccepted && files.fallback.text === undefined;
		return hasFirstChange || (!this.#hasRun && this.states.some(({ spec }) => spec.runsAtStart));
	}

	/** Returns why the program may lack this template's files. */
	problemOf({ files }: TemplateState): Problem | undefined {
		const isLoaded = files.isAccepted && this.applier.loaded !== undefined;
		return files.rollback ?? (isLoaded ? undefined : this.applier.problem);
	}

	/** Tells the applier what is wanted. Call it after the templates' writes, and never during a round. */
	update(): void {
		const { wanted = [], good = [], loaded, isCurrent, problem } = this.applier;
		const files = this.states.map((state) => state.files);
		const newer = [...files.entries()].filter(
			([at, each]) => each.wanted === each.placed && each.wanted !== wanted[at],
		);

		if (newer.length === 0) {
			const isIdle = isCurrent || problem?.isFinal === true;
			if (isIdle && files.some(({ rollback }) => rollback?.isFinal === false))
				this.applier.want(files.map((each) => (each.rollback?.isFinal ? each.placed : each.wanted)));
			return;
		}

		// Files that have failed together with a text that is now replaced may be blameless.
		const isTextReplaced = newer.some(([at]) => wanted[at] !== good[at]);
		for (const [at, each] of files.entries())
			if (isTextReplaced && each.rollback && each.wanted === wanted[at])
				each.rollback = { ...each.rollback, isFinal: false };

		// A file that was rolled back stays out while a newer one is tried, so that it cannot hold that one back. It can do
		// no harm if its rollback has failed too, and the newer one stays in any case.
		const triesAll = isTextReplaced && loaded === undefined && !newer.some(([, { placed }]) => placed.canRollBack);
		this.applier.want(files.map((each) => (triesAll ? each.wanted : each.placed)));
	}

	begin(): Round {
		const commandEnded = signal();
		const verifyAllowed = signal();
		this.#beforeVerify = () => {
			commandEnded.resolve();
			return verifyAllowed.promise;
		};

		const ended = this.applier.advance().then(() => this.#endRound());
		return { ended, commandEnded: Promise.race([commandEnded.promise, ended]), allowVerify: verifyAllowed.resolve };
	}

	#endRound(): void {
		const { wanted, problem } = this.applier;
		this.#hasRun = true;
		for (const [at, { files }] of this.states.entries())
			if (files.wanted === wanted?.[at]) files.rollback = files.placed === files.wanted ? undefined : problem;
	}

	#observe(): Observation {
		return mostUrgent(this.states.map((state) => state.observe("command")));
	}

	async #write(version: Version): Promise<void> {
		for (const [at, state] of this.states.entries()) {
			const revision = version[at] as Revision;
			const isRollback = revision !== state.files.placed && revision === state.files.fallback;
			await state.files.place(revision);
			if (isRollback) state.counts.rolledBack++;

			// A retry that loaded a foreign file would count as a success of ours.
			const isRetry = this.applier.problem !== undefined && revision !== state.files.fallback;
			if (isRetry && state.isConfirmed && (await state.files.replaceForeign())) this.applier.doubt();
		}
	}

	async #load(purpose: Purpose): Promise<void> {
		const specs = this.states.map(({ spec }) => spec);
		const hasNoFile = purpose.kind === "rollback" && this.#lacksFiles;
		this.#unverified = [];

		try {
			if (this.states[0].spec.commandKey === undefined || hasNoFile) return;
			for (const spec of specs) await spec.beforeCommand?.(purpose);
			await (this.#changedStates[0] ?? this.states[0]).spec.runCommand(purpose);
			for (const spec of specs) await spec.confirm?.();
		} finally {
			for (const spec of specs) await spec.afterCommand?.(purpose);
		}
	}

	get #lacksFiles(): boolean {
		return this.states.every(({ spec }) => spec.lacksFiles?.());
	}

	get #changedStates(): readonly TemplateState[] {
		return this.states.filter(({ files }) => !files.isAccepted);
	}

	/** Verifies the files that the attempt has changed, or all of them after a repair. */
	async #verify(purpose: Purpose, good: Version | undefined): Promise<void> {
		const errors = new Map<TemplateState, DiscoError>();

		for (const [at, state] of this.states.entries()) {
			const { spec, files } = state;
			const isProven = files.placed === good?.[at];
			// Old servers are verified to learn whether the new ones were to blame.
			const isProbe = purpose.kind === "rollback" && purpose.cause.step === "verify" && files.wanted.hasOnlyServers;
			const isChange = !isProven && files.placed === files.wanted;
			if (spec.verify === undefined || !(isChange || isProbe || purpose.kind === "repair")) continue;

			await this.#beforeVerify?.();
			const error = await spec.verify().then(() => undefined, asDiscoError);
			if (error === undefined) continue;

			// After a repair, no change is to blame, and no later run would take the error out of the status.
			if (isChange || isProbe || this.#context.once) errors.set(state, error);
			else this.#context.onNotice(error);
		}

		this.#unverified = [...errors.keys()];
		const [first, ...others] = errors.values();
		for (const error of others) this.#context.onNotice(error);
		if (first !== undefined) throw first;
	}

	#fallbackFor(failed: Version, { step }: Failure): Version | undefined {
		const fallback = this.states.map((state) => {
			const { wanted, placed, fallback, isUndecided } = state.files;
			// A command that has accepted the same file with other servers is retried instead.
			const isBlamed = step === "verify" ? this.#unverified.includes(state) : !placed.hasOnlyServers;
			return placed !== wanted || (isUndecided && isBlamed) ? fallback : placed;
		});
		return isSameList(fallback, failed) ? undefined : fallback;
	}

	#failed({ step, error }: Failure, purpose: Purpose): void {
		const changed = this.#changedStates.length > 0 ? this.#changedStates : this.states;
		const blamed = step === "verify" ? this.#unverified : changed;

		for (const state of purpose.kind === "rollback" ? [] : blamed) {
			if (!state.files.isUndecided) state.counts.failed++;
			else if (this.#context.once) state.giveUp(error);
		}

		// A probe that fails only says that the new servers were not the cause.
		if (purpose.kind === "rollback" && step === "verify") this.#context.onNotice(error);
		else this.#context.onFailure(error, purpose, blamed);
	}

	async #putBack(): Promise<void> {
		for (const { spec, counts } of this.#changedStates) {
			counts.failed++;
			await spec.onPutBack?.();
			const message = `${spec.template.name}: keeping the new file, because the old one does not work either`;
			this.#context.onNotice(new DiscoError("COMMAND_FAILED", message));
		}
	}
}

function signal(): { readonly promise: Promise<void>; readonly resolve: () => void } {
	let resolve = () => {};
	const promise = new Promise<void>((done) => {
		resolve = done;
	});
	return { promise, resolve };
}
