import type { Visits } from "./visits.ts";

/** Requests must keep failing for this long, so that a restart is not mistaken for an outage. */
const durationMsMin = 15_000;
const periodsMin = 3;
const failuresMin = 5;
/** This many requests end a streak immediately if more than two thirds of them succeed. */
const recoveryRequests = 5;
/**
 * Responses that a broken site could also send only prove a recovery if at least this many arrive after the failures
 * have stopped.
 */
export const inconclusiveResponsesMin = 10;

/** Which responses do not prove a recovery, because the broken site could also send them. */
export type InconclusiveResponses = "none" | "4xx" | "all";

const noRequests = { failed: 0, succeeded: 0, clientErrors: 0 };

/** A stretch of time in which most of a route's requests fail. It begins with the first period in which they do. */
export class FailureStreak {
	readonly startMs: number;
	/** The time of the last failure in a period in which most requests failed. */
	lastMs: number;
	failed = 0;
	succeeded = 0;
	failedLogins = 0;
	expiredHolds = 0;
	#periods = 0;
	/** The requests since `lastMs`. */
	#sinceLastFailure = noRequests;

	/** Starts a streak if most requests have failed; otherwise returns undefined. */
	static begin(visits: Visits): FailureStreak | undefined {
		return visits.failed > visits.succeeded ? new FailureStreak(visits) : undefined;
	}

	private constructor(first: Visits) {
		this.startMs = first.failingSinceMs;
		this.lastMs = first.failedMs;
		// The successful requests in this period probably came before the failures.
		this.add({ ...first, succeeded: 0 });
	}

	add({ failed, succeeded, clientErrors, failedLogins, expiredHolds, failedMs }: Visits): void {
		this.failed += failed;
		this.succeeded += succeeded;
		this.failedLogins += failedLogins;
		this.expiredHolds += expiredHolds;

		if (failed > succeeded) {
			this.#periods++;
			this.lastMs = failedMs;
			this.#sinceLastFailure = noRequests;
		} else {
			this.#sinceLastFailure = {
				failed: this.#sinceLastFailure.failed + failed,
				succeeded: this.#sinceLastFailure.succeeded + succeeded,
				clientErrors: this.#sinceLastFailure.clientErrors + clientErrors,
			};
		}
	}

	get hasLasted(): boolean {
		return this.lastMs - this.startMs >= durationMsMin && this.#periods >= periodsMin && this.failed >= failuresMin;
	}

	/**
	 * Returns whether the visitors' requests are succeeding again. An absence of requests does not count as a recovery.
	 */
	hasRecovered(nowMs: number, inconclusive: InconclusiveResponses): boolean {
		const { failed, succeeded, clientErrors } = this.#sinceLastFailure;
		const hasProof = inconclusive === "none" || (inconclusive === "4xx" && succeeded > clientErrors);
		if (!hasProof && succeeded < inconclusiveResponsesMin) return false;

		const isEnough = failed + succeeded >= recoveryRequests || nowMs - this.lastMs >= durationMsMin;

		return (isEnough && succeeded > 2 * failed) || this.succeeded >= this.failed;
	}

	get figures(): string {
		const seconds = Math.round((this.lastMs - this.startMs) / 1_000);
		return `${this.failed} of ${this.failed + this.succeeded} in the first ${seconds} s`;
	}
}
