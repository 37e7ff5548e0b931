import { Backoff } from "../../lib/async/backoff.ts";
import type { Clock, Timer } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { harmlessRetryDelay } from "../../lib/process/shortage.ts";
import { sameVariables, type Variables } from "../variables/environment.ts";

/**
 * Error codes that only a different value can fix, so these errors are not retried. Other errors, such as a missing
 * program or a full disk, may clear up on their own.
 */
const permanentErrorCodes: ReadonlySet<string | undefined> = new Set(["VARIABLE_UNUSABLE", "VARIABLE_NOT_WRITABLE"]);

interface RejectedChange {
	readonly variables: Variables;
	readonly reason: string;
	readonly backoff: Backoff;
}

/**
 * Remembers the last change that could not be applied on this machine, for example because the file could not be
 * written. The status reports its reason, and it is retried without an end, because it has had no effect.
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

	/** Records that these variables were rejected, and calls `retry` when the next attempt is due, if one can help. */
	record(variables: Variables, error: unknown, retry: () => void): void {
		const backoff = this.#findRejected(variables)?.backoff ?? new Backoff(harmlessRetryDelay);
		this.clear();
		this.#rejected = { variables, reason: errorMessage(error), backoff };
		if (!permanentErrorCodes.has(errorCode(error))) this.#timer = this.#clock.after(backoff.nextMs(), retry);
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
