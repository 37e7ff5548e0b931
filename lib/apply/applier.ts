import { backoffMs } from "../async/backoff.ts";
import { DiscoError, errorMessage } from "../errors.ts";
import {
	CommandAttempts,
	classifyCommandError,
	commandRetryDelay,
	explainExhaustedAttempts,
	rollbacksMax,
} from "../process/attempts.ts";
import { type Plan, PlanRunner } from "./plan.ts";
import type { ApplierSettings, Failure, Observation, Problem, Purpose, Steps } from "./steps.ts";

/** Repairs count as one series until the program has been left alone for this long. */
const calmMs = 2 * commandRetryDelay.maxMs;
/** The length of a series, unless the program is down. A reload can disturb a program that serves. */
const repairsMax = 10;

export function isLacking(observation: Observation): boolean {
	return observation === "down" || observation === "differs";
}

/**
 * Gives one program the wanted version of its files or variables, with retries, rollbacks and repairs. Its owner calls
 * `want` with each new version, and `advance` whenever `isDue` holds. It calls neither while `advance` runs.
 */
export class Applier<Version> {
	readonly #settings: ApplierSettings<Version>;
	readonly #steps: Steps<Version>;
	readonly #plans: PlanRunner;

	#wanted: Version | undefined;
	/** The version in the files. After a rollback, it differs from the wanted one. */
	#placed: Version | undefined;
	/** What the program has. It is unknown from the start of a command until its success. */
	#loaded: Version | undefined;
	/** The last version that has worked. */
	#good: Version | undefined;
	/** The attempts with the wanted version. */
	#attempts: CommandAttempts | undefined;
	/** How often the wanted version may still be tried and rolled back. */
	#triesLeft = rollbacksMax;
	#changeProblem: Problem | undefined;
	#repairProblem: Problem | undefined;

	constructor(settings: ApplierSettings<Version>, steps: Steps<Version>) {
		this.#settings = settings;
		this.#steps = steps;
		this.#plans = new PlanRunner(settings.clock, settings.onDue);

		const { inherited } = settings;
		if (inherited === undefined) return;
		this.#wanted = this.#placed = this.#good = inherited.version;
		if (inherited.isLoaded) this.#loaded = inherited.version;
		this.#followRepairs();
	}

	get wanted(): Version | undefined {
		return this.#wanted;
	}

	get loaded(): Version | undefined {
		return this.#loaded;
	}

	get good(): Version | undefined {
		return this.#good;
	}

	/** Whether the program has the wanted version, and works with it. */
	get isCurrent(): boolean {
		return this.#isSame(this.#wanted, this.#loaded) && this.#isSame(this.#wanted, this.#good) && !this.problem;
	}

	get problem(): Problem | undefined {
		return this.#changeProblem ?? this.#repairProblem;
	}

	get isDue(): boolean {
		return this.#plans.isDue;
	}

	/** Makes the next attempt if one is due, and its rollback if it fails. */
	advance(): Promise<void> {
		return this.#plans.advance();
	}

	/** Makes this version the goal. If it already is, nothing happens, so a command that has given up stays so. */
	want(version: Version): void {
		const isNew = !this.#isSame(version, this.#wanted);
		this.#wanted = version;
		if (isNew) this.retry();
	}

	/** Gives the wanted version new attempts. With `reloads`, it is loaded even if the program has it. */
	retry({ reloads = false } = {}): void {
		if (this.#wanted === undefined) return;
		if (reloads) this.#loaded = undefined;

		this.#attempts = undefined;
		this.#triesLeft = rollbacksMax;
		if (this.#changeProblem !== undefined) this.#changeProblem = { ...this.#changeProblem, isFinal: false };
		this.#plans.follow(this.#change());
	}

	/** Reports during `write` that the program may have loaded a foreign file, so that this attempt runs the command. */
	doubt(): void {
		this.#loaded = undefined;
	}

	/** Reports that a command has failed after `load` had stopped waiting for it. */
	failedLate(error: DiscoError): void {
		this.#loaded = undefined;
		this.#changeProblem = { error, isFinal: false };
		this.#plans.follow(this.#change(this.#report("load", error, { kind: "change" })));
	}

	/** Reports that the files have changed in a way that needs no command. Earlier repairs then say nothing. */
	filesChanged(): void {
		const isChanging = !this.isCurrent && (this.#changeProblem?.isFinal === false || this.#isUntried);
		if (!isChanging) this.#followRepairs();
	}

	/** Reports that the program may have loaded other files behind our back, although the right ones are in place. */
	loadAgain(): void {
		this.doubt();
		this.filesChanged();
	}

	/** Plans no further attempt. A command that still runs and does not succeed has an unknown outcome. */
	stop(): void {
		this.#plans.stop();
	}

	get #isUntried(): boolean {
		return this.#changeProblem === undefined && !this.#isSame(this.#wanted, this.#good);
	}

	async *#change(lateFailure?: Failure): Plan {
		this.#attempts ??= this.#createAttempts(this.#wanted as Version);
		const attempts = this.#attempts;
		if (attempts.isExhausted) await this.#skipChange();
		else yield* this.#tryUntilSettled(attempts, lateFailure);

		yield { until: this.#watchForRepair() };
		yield* this.#repairs();
	}

	async *#tryUntilSettled(attempts: CommandAttempts, lateFailure: Failure | undefined): Plan {
		let failure = lateFailure ?? (await this.#attempt(this.#wanted as Version, { kind: "change" }, attempts));

		while (failure !== undefined) {
			const wanted = this.#wanted as Version;
			const { step, outcome, error } = failure;
			this.#changeProblem = { error, isFinal: false };
			const pauseMs = await attempts.end(outcome);

			// `verify` may have met an instance that was still starting, so a blameless version gets further tries.
			const isBlameless = this.#steps.isBlameless?.(wanted, failure) === true;
			const fallback = this.#fallbackFor(wanted, failure);
			const isRejected = step === "verify" ? !isBlameless || fallback === undefined : step === "write";
			if (outcome !== "unstarted" && isRejected) this.#triesLeft = 0;

			// After an unknown outcome, the rollback is the one further attempt.
			const isLast = outcome === "unknown" && fallback !== undefined;
			const purpose = { kind: "rollback", cause: failure } as const;
			const second =
				fallback === undefined ? undefined : await this.#attempt(fallback, purpose, isLast ? attempts : undefined);
			if (fallback !== undefined && second === undefined && !this.#steps.isEmpty?.(fallback)) this.#triesLeft--;

			const isCauseElsewhere = isBlameless && !isLast && second?.outcome === "failed" && second.step !== "write";
			if (isCauseElsewhere && (await this.#putBack(wanted, failure))) return;

			const hasWork = this.#triesLeft > 0 || second !== undefined;
			if (pauseMs === undefined || !hasWork || isLast || second?.outcome === "unknown" || this.#isLastChance) {
				this.#changeProblem = { error, isFinal: true };
				if (!this.#isLastChance && !isRejected) this.#steps.onGiveUp?.(failure);
				return;
			}

			yield { pauseMs, until: this.#watchForLateLoad(failure) };
			if (this.#triesLeft > 0) failure = await this.#attempt(this.#wanted as Version, { kind: "change" }, attempts);
		}
	}

	get #isLastChance(): boolean {
		return this.#settings.once || this.#plans.isStopped;
	}

	#fallbackFor(version: Version, failure: Failure): Version | undefined {
		// A command that was killed while the tool stops may have caused that stop, so the version is not to blame.
		const isInterrupted = this.#plans.isStopped && classifyCommandError(failure.error) === "unknown";
		if (isInterrupted || failure.outcome === "unstarted" || failure.step === "write") return undefined;
		return this.#steps.fallbackFor?.(version, failure, this.#good);
	}

	/** Writes a version again after its rollback. Returns whether it is now accepted, although `verify` has failed. */
	async #putBack(version: Version, { step }: Failure): Promise<boolean> {
		if ((await this.#write(version, { kind: "change" })) !== undefined) return false;
		await this.#steps.onPutBack?.(version);
		if (step !== "verify") return false;

		this.#good = version;
		return (await this.#attempt(version, { kind: "repair", isDown: false })) === undefined;
	}

	/** Returns a test for whether the program has got its files since this failure, so that a retry will succeed. */
	#watchForLateLoad(failure: Pick<Failure, "error"> | undefined): () => boolean {
		const mayRunAgain = failure !== undefined && classifyCommandError(failure.error) !== "unknown";
		const isAwaited =
			mayRunAgain && this.#settings.retries && this.#loaded === undefined && this.#observe() !== "current";
		return () => isAwaited && this.#observe() === "current";
	}

	/** Gives up a version whose attempts an earlier run of the tool has used. */
	async #skipChange(): Promise<void> {
		const wanted = this.#wanted as Version;
		const failure = this.#reportExhausted(wanted, { kind: "change" });
		this.#loaded = undefined;
		this.#placed = wanted;
		this.#changeProblem = { error: failure.error, isFinal: true };

		const fallback = this.#fallbackFor(wanted, failure);
		if (fallback !== undefined) await this.#write(fallback, { kind: "rollback", cause: failure });
	}

	#reportExhausted(version: Version, purpose: Purpose): Failure {
		const reason = explainExhaustedAttempts(this.#steps.recordFor?.(version)?.path ?? "");
		const message = `${this.#settings.name}: not running the command because ${reason}`;
		return this.#report("load", new DiscoError("COMMAND_EXHAUSTED", message), purpose);
	}

	#followRepairs(): void {
		this.#plans.follow(this.#repairs(), this.#watchForRepair());
	}

	/** Returns a test for whether a repair is due. After a change has failed for good, only an observation counts. */
	#watchForRepair(): () => boolean {
		const isUnknown = this.#loaded === undefined && this.#changeProblem === undefined;
		const hasLoadedLate = this.#watchForLateLoad(this.#changeProblem);
		return () => isUnknown || this.#isLacking || hasLoadedLate();
	}

	get #isLacking(): boolean {
		return isLacking(this.#observe());
	}

	/** Loads the files again whenever the program lacks them, with growing pauses if that happens again and again. */
	async *#repairs(): Plan {
		const { clock } = this.#settings;
		const isDown = () => this.#observe() === "down";

		for (let count = 1; ; count++) {
			yield* this.#repair();
			const endedAtMs = clock.monotonicMs();
			const isDue = this.#watchForRepair();
			yield { pauseMs: backoffMs(commandRetryDelay, count) };

			if (count >= repairsMax) {
				yield { pauseMs: calmMs, until: isDown };
				yield { until: () => isDown() || this.#observe() === "current" };
			}

			if (!isDue()) yield { until: isDue };
			if (clock.monotonicMs() - endedAtMs > calmMs) count = 0;
		}
	}

	async *#repair(): Plan {
		const version = this.#placed as Version;
		const attempts = this.#createAttempts(version);
		this.#loaded = undefined;

		for (;;) {
			const [wasLacking, isDown] = [this.#isLacking, this.#observe() === "down"];
			const hasRecovered = () => wasLacking && this.#observe() === "current";
			const hasChanged = () => hasRecovered() || (!isDown && this.#observe() === "down");
			const purpose = { kind: "repair", isDown, isPrecaution: !wasLacking } as const;

			// Starting a program that is down can do no harm, so no limit applies.
			const failure =
				attempts.isExhausted && !isDown
					? this.#reportExhausted(version, purpose)
					: await this.#attempt(version, purpose, isDown ? undefined : attempts);
			if (failure === undefined || (failure.step === "verify" && failure.outcome !== "unstarted")) {
				this.#repairProblem = undefined;
				if (failure !== undefined) this.#changeProblem = { error: failure.error, isFinal: true };
				if (!this.#settings.retries && wasLacking) yield { until: hasChanged };
				return;
			}

			const pauseMs = await attempts.end(failure.outcome, { isEndless: isDown });
			this.#repairProblem = { error: failure.error, isFinal: pauseMs === undefined };
			if (pauseMs === undefined && !this.#isLastChance) this.#steps.onGiveUp?.(failure);

			yield { pauseMs, until: hasChanged };
			if (!hasRecovered()) continue;

			this.#repairProblem = undefined;
			if (this.#changeProblem === undefined) this.#loaded = version;
			return;
		}
	}

	/** Runs the steps that the version still needs. `attempts` records the command before it starts. */
	async #attempt(version: Version, purpose: Purpose, attempts?: CommandAttempts): Promise<Failure | undefined> {
		const writeFailure = await this.#write(version, purpose);
		if (writeFailure !== undefined) return writeFailure;

		let step: Failure["step"] = "load";
		try {
			const needsLoad = !this.#isSame(version, this.#loaded);
			if (needsLoad) {
				this.#loaded = undefined;
				await attempts?.begin();
				await this.#steps.load(version, purpose);
			}
			this.#loaded = version;

			step = "verify";
			if (needsLoad || !this.#isSame(version, this.#good)) await this.#steps.verify?.(version, purpose, this.#good);
		} catch (thrown) {
			return this.#report(step, thrown, purpose);
		}

		this.#good = version;
		await this.#steps.onApplied?.(version, purpose);
		this.#repairProblem = undefined;
		if (this.#isSame(version, this.#wanted)) this.#changeProblem = undefined;
		return undefined;
	}

	async #write(version: Version, purpose: Purpose): Promise<Failure | undefined> {
		try {
			await this.#steps.write?.(version);
			this.#placed = version;
			return undefined;
		} catch (thrown) {
			return this.#report("write", thrown, purpose);
		}
	}

	#report(step: Failure["step"], thrown: unknown, purpose: Purpose): Failure {
		const error =
			thrown instanceof DiscoError ? thrown : new DiscoError("COMMAND_FAILED", errorMessage(thrown), { cause: thrown });
		const failure = { step, error, outcome: this.#classify(step, error) };
		this.#steps.onFailure(failure, purpose);
		return failure;
	}

	#classify(step: Failure["step"], error: DiscoError): Failure["outcome"] {
		if (step === "write") return this.#steps.isRefusal?.(error) === true ? "failed" : "unstarted";
		if (this.#plans.isStopped) return "unknown";

		// A `verify` that times out has not accepted the version, and changes nothing itself.
		const outcome = classifyCommandError(error);
		return step === "verify" && outcome === "unknown" ? "failed" : outcome;
	}

	#createAttempts(version: Version): CommandAttempts {
		const { clock, retries, once } = this.#settings;
		return new CommandAttempts({ clock, retries: retries && !once, record: this.#steps.recordFor?.(version) });
	}

	#observe(): Observation {
		return this.#steps.observe?.() ?? "unknown";
	}

	#isSame(one: Version | undefined, other: Version | undefined): boolean {
		return one !== undefined && other !== undefined && this.#steps.isSame(one, other);
	}
}
