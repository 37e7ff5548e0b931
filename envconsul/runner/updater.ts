import { once } from "node:events";
import { Applier } from "../../lib/apply/applier.ts";
import { comparisonIntervalMs } from "../../lib/apply/foreign-files.ts";
import type { Failure, Observation, Purpose, Steps } from "../../lib/apply/steps.ts";
import { pause } from "../../lib/env/index.ts";
import type { Config } from "../config/config.ts";
import { Loader, type LoaderParts } from "./loader.ts";
import type { RestartCoordinator, RestartTurn } from "./restarts.ts";
import { type Revision, sameRevision } from "./revision.ts";
import { FailedTrial } from "./trial.ts";

interface UpdaterParts extends LoaderParts {
	readonly restarts: RestartCoordinator;
	config(): Config;
	/** Returns the revision for the latest responses, or undefined while there is none. */
	latest(): Revision | undefined;
	/** Called after the only attempt of `-once`. */
	onOnce(revision: Revision, isApplied: boolean): void;
}

/** Only a different value can end these errors. Others, such as a missing program or a full disk, may clear up. */
const refusalCodes: ReadonlySet<string> = new Set(["VARIABLE_UNUSABLE", "VARIABLE_NOT_WRITABLE"]);

const heldBackText =
	"not restarted because other programs did not become ready; correct the variables, or send SIGHUP to try them here";

/** Keeps the program up to date. The applier decides what is due, and this class when it is this process's turn. */
export class Updater {
	readonly loader: Loader;
	readonly #parts: UpdaterParts;
	readonly #applier: Applier<Revision>;
	readonly #firstConfig: Revision["config"];
	/** Aborted when there may be something to do. */
	#awake = new AbortController();
	/** Aborted when the child is down, and must not wait for a turn. */
	#turnWait = new AbortController();
	#attempt: Promise<void> = Promise.resolve();
	/** The last attempt's revision, and how it has failed. */
	#tried: { readonly revision: Revision; readonly failure?: Failure } | undefined;
	/** The revision that waits, because restarts of other processes have failed. */
	#heldBack: Revision | undefined;
	/** When the file is compared next. Retries and changes must not postpone that. */
	#comparesAtMs: number | undefined;

	constructor(parts: UpdaterParts) {
		this.#parts = parts;
		this.#firstConfig = parts.config();
		this.loader = new Loader(parts, () => {
			this.#turnWait.abort();
			this.wake();
		});

		const settings = {
			name: "-on-change",
			clock: parts.clock,
			once: parts.config().once,
			onDue: () => this.wake(),
			get retries() {
				return parts.config().retriesCommands;
			},
		};
		this.#applier = new Applier(settings, this.#steps());
	}

	/** Whether the program has ever been given variables, and is not waiting for a start. */
	get isServing(): boolean {
		return this.#applier.good !== undefined && this.#observe() !== "down";
	}

	/** Why the wanted variables could not be applied. It fails `/ready`. */
	get problem(): string | undefined {
		const { problem, wanted, loaded } = this.#applier;
		const { lockProblem } = this.#parts.restarts;
		const isBehind = () => this.#parts.outputs.needsRewrite || !sameRevision(this.#parts.latest(), loaded);
		const lock = lockProblem !== undefined && isBehind() ? lockProblem : undefined;
		if (problem === undefined || problem.error instanceof FailedTrial) return lock;

		if (this.#tried?.failure?.step === "write")
			return sameRevision(this.#tried.revision, wanted) || loaded === undefined ? problem.error.message : lock;
		if (this.#observe() === "down") return "the command cannot be started for lack of resources";
		return "the -on-change command has not succeeded; see disco-env's log";
	}

	/** What only the status says. `/ready` does not, because this process serves, and the others may not. */
	get warning(): string | undefined {
		if (this.#isHeldBack) return heldBackText;
		return this.#applier.problem?.error.message ?? this.#parts.outputs.foreign?.problem ?? this.loader.command.delay;
	}

	get #isHeldBack(): boolean {
		return sameRevision(this.#heldBack, this.#applier.wanted);
	}

	hasNews(): boolean {
		const latest = this.#parts.latest();
		return latest !== undefined && !sameRevision(latest, this.#applier.wanted);
	}

	wake(): void {
		this.#awake.abort();
	}

	/** A secret is about to expire, so even variables that have failed or were held back are worth another try. */
	hurry(): void {
		this.#heldBack = undefined;
		void this.#attempt.then(() => {
			if (this.#applier.problem?.isFinal) this.#applier.retry();
			this.wake();
		});
	}

	/** Called once `closing` is aborted. Resolves when the attempt in progress has ended. */
	async close(): Promise<void> {
		this.#applier.stop();
		this.wake();
		await Promise.allSettled([this.#attempt]);
	}

	/** Runs until `closing` is aborted. */
	async run(): Promise<void> {
		const { closing, leaseDeadline } = this.#parts;

		while (!closing.aborted) {
			const awake = new AbortController();
			this.#awake = awake;
			if (await this.#step()) continue;

			if (leaseDeadline.signal.aborted) leaseDeadline.clear();
			await this.#rest(awake.signal);
		}
	}

	/** Waits for something to do, and meanwhile looks whether somebody else changes the file. */
	async #rest(awake: AbortSignal): Promise<void> {
		const { clock, outputs, config } = this.#parts;
		const { file, compat, once: isOnce, runsCommandAtStart, onChange } = config();
		if (file === undefined || compat || isOnce) return awake.aborted ? undefined : void (await once(awake, "abort"));

		while (!awake.aborted) {
			this.#comparesAtMs ??= clock.monotonicMs() + comparisonIntervalMs;
			await pause(Math.max(0, this.#comparesAtMs - clock.monotonicMs()), clock, awake);
			if (awake.aborted) return;

			this.#comparesAtMs = undefined;
			const wasReplaced = await outputs.compare();
			if (wasReplaced && runsCommandAtStart && onChange.kind !== "restart") return this.#applier.loadAgain();
			if (outputs.needsRewrite) return;
		}
	}

	/** Makes the attempt that is due. Returns false if there is none. */
	async #step(): Promise<boolean> {
		const applier = this.#applier;
		const { restarts, supervisor, leaseDeadline } = this.#parts;

		// A program that is down gets its previous variables at once, whatever is wanted by now.
		this.#turnWait = new AbortController();
		const failedTrial = this.loader.takeFailedTrial();
		if (failedTrial !== undefined) {
			applier.want(failedTrial.trial.tried);
			applier.failedLate(failedTrial);
			await this.#advance();
			return true;
		}

		const next = await this.#findDue();
		if (next === undefined) return false;

		if (!this.#needsTurn(next)) {
			const isFirst = applier.good === undefined;
			await this.#advance();
			if (isFirst && applier.isCurrent) restarts.reportFirstStart(next.config, next.version, supervisor.child);
			return true;
		}

		const served = this.loader.fileAtStart(next) === "current" ? next : applier.good;
		const turn = await restarts.waitForTurn(next.config, leaseDeadline.signal, served?.version, this.#turnWait.signal);
		await this.#useTurn(turn).finally(() => turn.end());
		return true;
	}

	/** Returns the wanted revision if an attempt is due, and nothing is shutting down. */
	async #findDue(): Promise<Revision | undefined> {
		const applier = this.#applier;
		const { latest, supervisor } = this.#parts;
		const isDue = () => {
			const revision = latest();
			if (revision !== undefined) applier.want(revision);
			if (!this.#isHeldBack) this.#heldBack = undefined;
			return applier.isDue && (!this.#isHeldBack || this.#observe() === "down");
		};

		const mayProceed = isDue() && !(await supervisor.isLeaving()) && !this.#turnWait.signal.aborted;
		return mayProceed && isDue() ? applier.wanted : undefined;
	}

	/** Only a step that can disturb a serving program waits. Neither does a first start, even without the agent. */
	#needsTurn(next: Revision): boolean {
		const { supervisor, outputs } = this.#parts;
		if (this.#applier.isCurrent && !outputs.needsRewrite) return false;
		if (supervisor.child !== undefined) return true;

		const file = this.loader.fileAtStart(next);
		return this.loader.lineFor(next) !== undefined && file !== "missing" && (file !== "current" || next.version !== "");
	}

	/** Keeps the turn through the retries of a command, so that a bad value affects only one machine. */
	async #useTurn(turn: RestartTurn): Promise<void> {
		const applier = this.#applier;
		const { supervisor, leaseDeadline, closing } = this.#parts;
		const next = await this.#findDue();
		if (next === undefined) return;

		// A halted rollout keeps only new variables back, and not after a reload or when a secret is about to expire.
		const isRepair = applier.problem?.isFinal === true;
		const isUnchangedStart = this.loader.fileAtStart(next) === "current";
		const isKnown = isRepair || sameRevision(next, applier.loaded) || isUnchangedStart;
		const isReload = (this.#tried?.revision.config ?? this.#firstConfig) !== next.config;
		const mustWait = !isReload && (await turn.mustWait(next.version)) && !isKnown;
		if (mustWait && !leaseDeadline.signal.aborted) return this.#holdBack(next);
		if (this.#turnWait.signal.aborted || (await supervisor.isLeaving())) return;

		this.#heldBack = undefined;
		const isRestart = !isKnown && this.loader.replacesChild(next);
		if (isRestart && !(await this.#makeWay(next))) return;
		await this.#advance();

		const hasFailed = () => applier.problem !== undefined && this.#tried?.failure?.step === "load";
		while (hasFailed() && !applier.problem?.isFinal) {
			if (closing.aborted || this.#turnWait.signal.aborted || this.hasNews()) return;
			if (applier.isDue) await this.#advance();
			else {
				this.#awake = new AbortController();
				await once(this.#awake.signal, "abort");
			}
		}

		// A failure with values that have worked before says nothing about them, so it must not halt the others.
		const { version } = applier.wanted ?? next;
		if (applier.isCurrent) await turn.awaitReady(version, supervisor.child, { isBlameless: isUnchangedStart });
		else if (hasFailed() && !isRepair && !isUnchangedStart && !closing.aborted) await turn.recordFailure(version);
	}

	/** Stops the child if its replacement can start. Returns false if no attempt should follow. */
	async #makeWay(next: Revision): Promise<boolean> {
		// The attempt that follows meets the same error, and reports it.
		const isUsable = (revision: Revision) =>
			this.loader.write(revision).then(
				() => true,
				() => false,
			);
		if (!(await isUsable(next))) return true;
		if (!(await this.loader.stopChild(next))) return false;

		// Include changes that have arrived while the old process was stopping.
		const newest = this.#parts.latest();
		if (newest === undefined || sameRevision(newest, next) || !(await isUsable(newest))) return true;
		this.#applier.want(newest);
		this.#applier.retry({ reloads: true });
		return true;
	}

	#holdBack(next: Revision): void {
		const { restarts, logger, latest } = this.#parts;
		this.#heldBack = next;
		logger.error(heldBackText);
		if (next.config.once) {
			this.#parts.onOnce(next, /* isApplied */ false);
			return;
		}

		const currentVersion = () => (this.#isHeldBack ? latest()?.version : undefined);
		restarts.awaitPermission(next.config, currentVersion, () => {
			this.#heldBack = undefined;
			this.wake();
		});
	}

	async #advance(): Promise<void> {
		const applier = this.#applier;
		const revision = applier.wanted as Revision;
		if (!sameRevision(this.#tried?.revision, revision)) this.#tried = { revision };

		this.#attempt = applier.advance();
		await this.#attempt;
		if (revision.config.once) this.#parts.onOnce(revision, applier.isCurrent);
	}

	#observe(): Observation {
		const { supervisor, outputs } = this.#parts;
		const applier = this.#applier;
		if (supervisor.phase === "idle" && applier.wanted?.config.command !== undefined) return "down";
		if (outputs.needsRewrite) return "differs";
		return applier.loaded === undefined ? "unknown" : "current";
	}

	#steps(): Steps<Revision> {
		const { loader } = this;
		const { outputs, leaseDeadline, logger, counts } = this.#parts;

		return {
			isSame: sameRevision,
			write: (revision) => loader.write(revision),
			load: (revision, purpose) => loader.load(revision, purpose),
			observe: () => this.#observe(),
			fallbackFor: (...args) => loader.fallbackFor(...args),
			isRefusal: ({ code }) => refusalCodes.has(code),
			onFailure: (failure, purpose) => this.#report(failure, purpose),

			recordFor(revision) {
				const { onChange, changeLimits, command } = revision.config;
				if (onChange.kind !== "exec" || (command !== undefined && loader.lineFor(revision) === undefined)) return;
				return outputs.attemptRecord(JSON.stringify([onChange.command, changeLimits.timeoutMs]), revision);
			},

			onApplied: async (revision) => {
				if (!sameRevision(revision, this.#applier.wanted)) return;
				leaseDeadline.clear();
				if (revision.config.onChange.kind === "exec") await outputs.fileOf(revision.config)?.mark.clear();
			},

			onGiveUp({ outcome }) {
				const result = outcome === "unknown" ? "may not have been applied" : "was not applied";
				counts.refused++;
				logger.error(`the change ${result}; waiting for the next change`);
			},
		};
	}

	#report(failure: Failure, purpose: Purpose): void {
		const { logger, counts, onFatal, closing } = this.#parts;
		const { step, error } = failure;
		if (purpose.kind === "rollback") {
			logger.error(`the previous variables could not be applied: ${error.message}`);
			return;
		}

		const isRepeat = this.#tried?.failure?.error.message === error.message;
		this.#tried = { revision: this.#applier.wanted as Revision, failure };
		if (step !== "write") {
			// A start that has failed for good has been reported as the reason for the exit.
			if (!closing.aborted || this.loader.lineFor(this.#tried.revision) !== undefined) logger.error(error.message);
		} else if (this.#applier.good === undefined) onFatal(error);
		else if (!isRepeat) {
			counts.refused++;
			logger.error(`${error.message}; nothing was changed`);
		}
	}
}
