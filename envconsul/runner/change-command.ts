import { formatDuration } from "../../lib/duration.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import {
	CommandAttempts,
	type CommandOutcome,
	classifyCommandError,
	explainExhaustedAttempts,
	rollbacksMax,
} from "../../lib/process/attempts.ts";
import { toInvocation } from "../../lib/process/command.ts";
import { exitAdvice } from "../../lib/process/start-failure.ts";
import type { SupervisedProgram } from "../../lib/process/supervisor.ts";
import type { Config } from "../config/config.ts";
import { startProgram } from "../process/child.ts";
import { checkVariables } from "../process/start-check.ts";
import type { Variables } from "../variables/environment.ts";
import type { DesiredVariables } from "./desired-variables.ts";
import type { Outputs, PendingChange } from "./outputs.ts";

interface Dependencies {
	/** disco-env's own PATH, which is used to look up the command. */
	readonly path: string | undefined;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly outputs: Outputs;
}

interface Change {
	/** The command line from `-on-change exec=COMMAND`. */
	readonly line: string;
	/** The variables to apply. */
	readonly next: DesiredVariables;
	readonly config: Config;
	/** Returns whether a newer change has replaced this one. */
	readonly isSuperseded: () => boolean;
	/** Returns the command's environment for a file that has been restored to this content. */
	readonly environmentFor: (content: Buffer) => Variables;
}

/**
 * The outcome of a change.
 *
 * - `applied`: the command succeeded.
 * - `failed`: the command did not succeed, and no attempts are left.
 * - `abandoned`: the retries stopped early, because a newer change arrived or disco-env is exiting.
 */
type ChangeOutcome = "applied" | "failed" | "abandoned";

/** The outcome of running the command once, with the reason if it did not succeed. */
interface RunResult {
	readonly outcome: CommandOutcome | "unstarted";
	readonly reason: string;
}

/** After this time, a running command is reported, because it may hang. */
const slowMs = 60_000;

/** Applies changes with the command of `-on-change exec=...`. */
export class ChangeCommand {
	readonly #dependencies: Dependencies;
	#isClosing = false;
	#running: SupervisedProgram | undefined;
	/** Stops the running command because disco-env is exiting. */
	#interrupt: (() => void) | undefined;
	#applying: Promise<ChangeOutcome> | undefined;
	/** Cuts the delay before a retry short if the retry is no longer needed. */
	#wakeIfObsolete: (() => void) | undefined;
	#hasFailed = false;
	#startedAtMs = 0;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Whether the last run did not succeed. */
	get hasFailed(): boolean {
		return this.#hasFailed;
	}

	/** Says that the command has been running for long, if it has. */
	get delay(): string | undefined {
		const isSlow = this.#running !== undefined && this.#dependencies.clock.monotonicMs() - this.#startedAtMs >= slowMs;
		return isSlow ? "the -on-change command has been running for more than a minute" : undefined;
	}

	/** Clears the failure, because restarting the child has made it irrelevant. */
	clearFailure(): void {
		this.#hasFailed = false;
	}

	/**
	 * Writes the variables file and runs the command, with retries. After each failure, the previous file is restored
	 * and the command runs with it. Errors: those of `Outputs.write` and `checkVariables`.
	 */
	apply(change: Change): Promise<ChangeOutcome> {
		this.#applying = this.#apply(change);
		return this.#applying;
	}

	/**
	 * Called when a source has new data. If that data supersedes the current change, it ends the wait for the next retry.
	 */
	onNewData(): void {
		this.#wakeIfObsolete?.();
	}

	kill(): void {
		this.#running?.kill();
	}

	/**
	 * Stops a running command, which may need time to undo its work, and resolves when it has exited. A rollback first
	 * gets `killTimeoutMs` to finish, because the application would otherwise stay down.
	 */
	async close(): Promise<void> {
		this.#isClosing = true;
		this.#wakeIfObsolete?.();
		this.#interrupt?.();
		await Promise.allSettled([this.#applying]);
	}

	async #apply(change: Change): Promise<ChangeOutcome> {
		const { line, next, config, isSuperseded } = change;
		const { outputs, clock, logger } = this.#dependencies;
		const isObsolete = () => this.#isClosing || isSuperseded();

		// Fail early if these variables cannot be passed to the command, because no retry would help.
		checkVariables(next.child);

		// The attempts are counted in a marker file, so that restarting disco-env does not reset their limit.
		const marker = await outputs.openAttemptRecord(JSON.stringify([line, config.changeLimits.timeoutMs]), next, config);
		const attempts = new CommandAttempts({ clock, retries: config.retriesCommands, record: marker?.record });
		if (attempts.isExhausted) {
			this.#hasFailed = true;
			logger.error(`skipped the -on-change command because ${explainExhaustedAttempts(marker?.path ?? "")}`);
			return "failed";
		}

		const pending = await outputs.beginChange(next, config);
		let rollbacks = 0;

		do {
			await pending.write();
			await attempts.begin();
			const { outcome, reason } = await this.#run(line, next.child, config.changeLimits);

			this.#hasFailed = outcome !== "applied";
			if (outcome === "applied") {
				await pending.commit();
				return "applied";
			}

			// Roll back only after a definite failure. After an unknown outcome, such as a timeout, a service manager may
			// still be starting the application with the new file.
			const rollback = outcome === "failed" ? await this.#rollBack(change, pending) : undefined;
			const pauseMs = await attempts.end(rollback === "unknown" ? "unknown" : outcome);
			if (this.#isClosing) break;

			// If the command succeeds with the old file, the new file is probably to blame, so it gets only a few attempts.
			// If the command fails with both files, the cause is elsewhere, so the new file is retried as usual.
			if (rollback === "applied") rollbacks++;
			const isWorthRetrying = rollbacks < rollbacksMax && rollback !== "unknown";

			if (pauseMs === undefined || config.once || !isWorthRetrying) {
				const result = outcome === "unknown" ? "may not have been applied" : "was not applied";
				logger.error(`${reason}; the change ${result}${config.once ? "" : "; waiting for the next change"}`);
				return "failed";
			}

			logger.error(`${reason}; retrying in ${formatDuration(pauseMs)}`);
			await this.#pauseUnless(isObsolete, pauseMs);
		} while (!isObsolete());

		return "abandoned";
	}

	/**
	 * Restores the previous file and runs the command with it, because the failed command may have stopped the
	 * application. Returns the outcome of that run, or undefined if there is no file to go back to.
	 */
	async #rollBack(
		{ line, config, environmentFor }: Change,
		pending: PendingChange,
	): Promise<RunResult["outcome"] | undefined> {
		const { logger } = this.#dependencies;
		const limits = config.changeLimits;
		const restored = await pending.rollBack();
		if (restored === undefined) return undefined;

		const { outcome, reason } = await this.#run(line, environmentFor(restored), limits, limits.killTimeoutMs);
		if (outcome === "applied") logger.warn("the -on-change command has applied the previous file");
		else logger.error(`the previous file could not be applied either: ${reason}`);
		return outcome;
	}

	/** Waits for `pauseMs`, but returns early if the change becomes obsolete. */
	async #pauseUnless(isObsolete: () => boolean, pauseMs: number): Promise<void> {
		const waiting = new AbortController();
		this.#wakeIfObsolete = () => {
			if (isObsolete()) waiting.abort();
		};

		this.#wakeIfObsolete();
		await pause(pauseMs, this.#dependencies.clock, waiting.signal);
		this.#wakeIfObsolete = undefined;
	}

	/**
	 * Runs the command once. Daemons that it starts are left running after it exits. When disco-env exits, the command
	 * may continue for `graceMs`.
	 */
	async #run(
		line: string,
		variables: Variables,
		{ timeoutMs, killTimeoutMs }: Config["changeLimits"],
		graceMs = 0,
	): Promise<RunResult> {
		const { path, clock, logger } = this.#dependencies;
		const command = { words: [line], killSignal: "SIGTERM", killTimeoutMs, splayMs: 0 } as const;

		let program: SupervisedProgram;
		try {
			program = await startProgram({ command, variables, path, scope: "descendants", clock, logger });
		} catch (error) {
			return { outcome: classifyCommandError(error), reason: `-on-change: ${errorMessage(error)}` };
		}

		let stopReason = "";
		const stopAfter = (ms: number, reason: string) =>
			clock.after(ms, () => {
				stopReason ||= reason;
				void program.stop();
			});
		const timers = [stopAfter(timeoutMs, `did not finish within ${formatDuration(timeoutMs)} (exec.timeout)`)];

		this.#running = program;
		this.#startedAtMs = clock.monotonicMs();
		this.#interrupt = () => void timers.push(stopAfter(graceMs, "was stopped, because disco-env is exiting"));
		if (this.#isClosing) this.#interrupt();

		const { code, signal } = await program.exited;
		this.#interrupt = undefined;
		for (const timer of timers) timer.cancel();
		await program.cleanUp();
		this.#running = undefined;

		if (program.wasAskedToExit)
			return { outcome: "unknown", reason: `the -on-change command ${stopReason || "was killed"}` };
		if (code === 0) return { outcome: "applied", reason: "" };

		const advice = exitAdvice(toInvocation({ text: line }), code, path);
		const outcome = signal !== null || this.#isClosing ? "unknown" : "failed";
		return { outcome, reason: `the -on-change command exited with ${signal ?? code}${advice}` };
	}
}
