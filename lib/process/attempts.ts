import { Backoff } from "../async/backoff.ts";
import type { Clock } from "../env/index.ts";
import { errorCode } from "../errors.ts";
import { harmlessRetryDelay, isShortage } from "./shortage.ts";

/**
 * The result of a command that disco-template or disco-env ("the tool") runs after a change.
 *
 * - `applied`: the command succeeded.
 * - `failed`: the command could not start, or exited with an error.
 * - `unknown`: the command was killed, or the tool was stopped while it ran. The command may still have taken effect,
 *   because a service manager would complete a restart that the command had already requested.
 */
export type CommandOutcome = "applied" | "failed" | "unknown";

/** Stores how many attempts a change has used, so that restarting the tool does not reset the limit. */
export interface AttemptRecord {
	read(): number;
	write(used: number): Promise<void>;
}

export interface AttemptSettings {
	readonly clock: Clock;
	/**
	 * Whether a command is retried while the tool runs. This does not affect the record, and thus not whether the command
	 * runs at the next start of the tool.
	 */
	readonly retries: boolean;
	readonly record?: AttemptRecord | undefined;
}

/** The delays between the runs of a command. */
export const commandRetryDelay = { firstMs: 1_000, maxMs: 60_000 };
/** How long a failed command is retried, counted from its first failure. */
const retryPeriodMs = 600_000;
/** The maximum number of attempts from the first one with an unknown outcome. */
const attemptsMax = 2;

/**
 * How many times a new file may be tried and rolled back if the command fails with it but succeeds with the previous
 * file. The limit is low, because each attempt can disrupt the program that reads the file.
 */
export const rollbacksMax = 3;

/**
 * Returns the outcome of a command that threw this error while the tool kept running. `unstarted` means that it could
 * not start for lack of resources.
 */
export function classifyCommandError(error: unknown): "failed" | "unknown" | "unstarted" {
	const code = errorCode(error);
	const isStartError = code === "COMMAND_UNKNOWN" || code === "COMMAND_NOT_STARTED" || code === "EXEC_FAILED";
	if (isStartError && isShortage(error)) return "unstarted";
	return code === "COMMAND_TIMEOUT" || code === "COMMAND_INTERRUPTED" ? "unknown" : "failed";
}

/**
 * Decides whether and when the command for one change runs again. A failure is retried with backoff for ten minutes.
 * After an unknown outcome, only one more attempt follows, because the command may already have taken effect. A command
 * that could not start for lack of resources has had no effect, so that attempt does not count.
 */
export class CommandAttempts {
	readonly #settings: AttemptSettings;
	readonly #backoff = new Backoff(commandRetryDelay);
	readonly #unstartedBackoff = new Backoff(harmlessRetryDelay);
	#firstFailureAtMs: number | undefined;
	/** The number of attempts that count toward the limit: the first one with an unknown outcome, and all after it. */
	#attemptsUsed: number;

	constructor(settings: AttemptSettings) {
		this.#settings = settings;
		this.#attemptsUsed = settings.record?.read() ?? 0;
	}

	/** Whether the command must not run again for this change, not even after a restart of the tool. */
	get isExhausted(): boolean {
		return this.#attemptsUsed >= attemptsMax;
	}

	/** Records an attempt as unknown before it starts, because the tool may be killed before the attempt finishes. */
	async begin(): Promise<void> {
		await this.#settings.record?.write(this.#attemptsUsed + 1);
	}

	/**
	 * Records an unsuccessful attempt. Returns the delay before the next attempt, or undefined if this was the last one.
	 * With `isEndless`, neither the ten minutes nor the limit for unknown outcomes apply.
	 */
	async end(outcome: "failed" | "unknown" | "unstarted", { isEndless = false } = {}): Promise<number | undefined> {
		const { clock, retries, record } = this.#settings;
		if (outcome === "unstarted") {
			await record?.write(this.#attemptsUsed);
			return this.#unstartedBackoff.nextMs();
		}

		if (isEndless) return retries ? this.#backoff.nextMs() : undefined;

		// `begin` has already stored this attempt as used. Undo that after a plain failure, which may be retried freely.
		const countsTowardLimit = outcome === "unknown" || this.#attemptsUsed > 0;
		if (countsTowardLimit) this.#attemptsUsed++;
		else await record?.write(0);

		this.#firstFailureAtMs ??= clock.monotonicMs();
		const isRetryPeriodOver = clock.monotonicMs() - this.#firstFailureAtMs >= retryPeriodMs;
		return !retries || this.isExhausted || isRetryPeriodOver ? undefined : this.#backoff.nextMs();
	}
}

/**
 * Explains why a command whose attempts are used up is not run again after a restart of the tool. `recordPath` is the
 * file that stores the `AttemptRecord`.
 */
export function explainExhaustedAttempts(recordPath: string): string {
	return `no attempts are left for this change, and the earlier attempts may have failed. Run the command yourself and delete ${recordPath}, or wait for the next change`;
}
