import type { Clock, Timer } from "../lib/env/index.ts";
import { errorCode, errorMessage } from "../lib/errors.ts";
import { CommandAttempts } from "../lib/process/attempts.ts";
import { sameVariables, type Variables } from "./environment.ts";

/**
 * Error codes that only a different value can fix, so these errors are not retried. Other errors, such as a missing
 * program or a full disk, may clear up on their own.
 */
const permanentErrorCodes: ReadonlySet<string | undefined> = new Set(["VARIABLE_UNUSABLE", "VARIABLE_NOT_WRITABLE"]);

interface RejectedChange {
	readonly variables: Variables;
	readonly reason: string;
	readonly attempts: CommandAttempts;
}

/**
 * Remembers the last change that could not be applied on this machine, for example because the file could not be
 * written. The status reports its reason, and it is retried with the same backoff as a failed command.
 */
export class RejectionTracker {
	readonly #clock: Clock;
	#rejected: RejectedChange | undefined;
	#timer: Timer | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Returns why these variables were not applied, or undefined if they were not rejected. */
	reasonFor(variables: Variables | undefined): string | undefined {
		return this.#findRejected(variables)?.reason;
	}

	/**
	 * Records that these variables were rejected, and calls `retry` when the next attempt is due. No retry is scheduled
	 * if `retries` is false or the error is permanent.
	 */
	async record(variables: Variables, error: unknown, retries: boolean, retry: () => void): Promise<void> {
		const attempts = this.#findRejected(variables)?.attempts ?? new CommandAttempts({ clock: this.#clock, retries });
		const rejected = { variables, reason: errorMessage(error), attempts };
		this.clear();
		this.#rejected = rejected;

		const pauseMs = permanentErrorCodes.has(errorCode(error)) ? undefined : await attempts.end("failed");
		// A newer rejection or a `clear` during the `await` makes this retry obsolete.
		if (pauseMs !== undefined && this.#rejected === rejected) this.#timer = this.#clock.after(pauseMs, retry);
	}

	clear(): void {
		this.#timer?.cancel();
		this.#rejected = undefined;
	}

	/** Returns the rejected change if it has exactly these variables. */
	#findRejected(variables: Variables | undefined): RejectedChange | undefined {
		const rejected = this.#rejected;
		return rejected && variables && sameVariables(rejected.variables, variables) ? rejected : undefined;
	}
}
