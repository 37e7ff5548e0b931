import { errorCode, errorMessage } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import { VaultError } from "./api.ts";

/**
 * Logs each cause of failure only once, no matter how many subjects it affects or how often they are retried.
 * Repetitions are logged at debug level. A subject is the ID of a secret, or the token.
 */
export class FailureLog {
	readonly #log: Logger;
	/** The causes of each subject's current failures. */
	readonly #causesBySubject = new Map<string, Set<string>>();
	/** The number of failing subjects for each cause. */
	readonly #subjectCounts = new Map<string, number>();

	constructor(log: Logger) {
		this.#log = log;
	}

	/** Records and logs a failure. `consequence` says what happens next, such as "retrying". */
	failed(subject: string, error: unknown, consequence: string): void {
		// A retryable error, such as a sealed Vault, usually affects all subjects, so its cause omits the request path.
		// Status 500 is the exception: it counts once per subject, whatever its text.
		const isRetryable = error instanceof VaultError && error.retryable;
		const cause = isRetryable
			? `${error.status} ${error.status === 500 ? subject : error.reason}`
			: errorMessage(error);

		const causes = this.#causesBySubject.get(subject) ?? new Set();
		const count = this.#subjectCounts.get(cause) ?? 0;
		if (!causes.has(cause)) this.#subjectCounts.set(cause, count + 1);
		this.#causesBySubject.set(subject, causes.add(cause));

		const isRejection = errorCode(error) === "VAULT_LOGIN_REFUSED" || (error instanceof VaultError && !isRetryable);
		const firstLevel = isRejection ? "error" : "warn";
		this.#log[count > 0 ? "debug" : firstLevel](`${subject}: ${errorMessage(error)}; ${consequence}`);
	}

	succeeded(subject: string): void {
		if (this.forget(subject)) this.#log.info(`${subject}: Vault is responding again`);
	}

	/** Forgets a subject's failures. Returns true if one of their causes no longer affects any subject. */
	forget(subject: string): boolean {
		const before = this.#subjectCounts.size;
		for (const cause of this.#causesBySubject.get(subject) ?? []) {
			const count = (this.#subjectCounts.get(cause) ?? 0) - 1;
			if (count > 0) this.#subjectCounts.set(cause, count);
			else this.#subjectCounts.delete(cause);
		}
		this.#causesBySubject.delete(subject);
		return this.#subjectCounts.size < before;
	}
}
