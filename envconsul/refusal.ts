import type { Clock, Timer } from "../lib/env/index.ts";
import { errorCode, errorMessage } from "../lib/errors.ts";
import { CommandAttempts } from "../lib/process/attempts.ts";
import { sameVariables, type Variables } from "./environment.ts";

/**
 * Errors that only a different value can fix, so they are not retried. Others, such as a missing program or a full
 * disk, may clear up on their own.
 */
const valueErrors: ReadonlySet<string | undefined> = new Set(["VARIABLE_UNUSABLE", "VARIABLE_NOT_WRITABLE"]);

interface RefusedChange {
	readonly variables: Variables;
	readonly reason: string;
	readonly attempts: CommandAttempts;
}

/**
 * Remembers a change that could not be applied on this machine, so that the status can report it, and retries it like a
 * failed command.
 */
export class Refusal {
	readonly #clock: Clock;
	#refused: RefusedChange | undefined;
	#timer: Timer | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Returns why these variables were not applied, or undefined if they were not rejected. */
	reasonFor(variables: Variables | undefined): string | undefined {
		return this.#matching(variables)?.reason;
	}

	/** Records a refusal, and calls `retry` when the next attempt is due. */
	async record(variables: Variables, error: unknown, retries: boolean, retry: () => void): Promise<void> {
		const attempts = this.#matching(variables)?.attempts ?? new CommandAttempts({ clock: this.#clock, retries });
		const refused = { variables, reason: errorMessage(error), attempts };
		this.clear();
		this.#refused = refused;

		const pauseMs = valueErrors.has(errorCode(error)) ? undefined : await attempts.end("failed");
		if (pauseMs !== undefined && this.#refused === refused) this.#timer = this.#clock.after(pauseMs, retry);
	}

	clear(): void {
		this.#timer?.cancel();
		this.#refused = undefined;
	}

	#matching(variables: Variables | undefined): RefusedChange | undefined {
		const refused = this.#refused;
		return refused && variables && sameVariables(refused.variables, variables) ? refused : undefined;
	}
}
