import type { Visits } from "./visits.ts";

/**
 * A streak only counts as an outage once it reaches all three of these minimums, so that a restart is not mistaken for
 * one. A period is the time between two regular readings of HAProxy's counters.
 */
const durationMsMin = 15_000;
const periodsMin = 3;
const failuresMin = 5;
/** This many requests end a streak immediately if more than two thirds of them succeed. */
const recoveryRequests = 5;
/**
 * Some responses do not prove a recovery, because a broken site could send them too. They only end a streak once at
 * least this many have arrived after the last failure.
 */
export const inconclusiveResponsesMin = 10;

/**
 * Which responses do not prove a recovery, because the broken site could also send them: `none` of them, those with a
 * `4xx` status, or `all` of them.
 */
export type InconclusiveResponses = "none" | "4xx" | "all";

const noRequests = { failed: 0, succeeded: 0, clientErrors: 0 };

/** A stretch of time in which most of a route's requests fail. It begins with the first period in which they do. */
export class FailureStreak {
	readonly startMs: number;
	/** The time of the last failure in a period in which most requests failed. */
	lastMs: number;
	failed = 0;
	succeeded = 0;
	/** The failures whose visitors gave up waiting. */
	gaveUp = 0;
	/** The failures that never reached an instance: forward auth failed, or no instance became available in time. */
	forwardAuthFailures = 0;
	expiredHolds = 0;
	/** The number of periods in which most requests failed. */
	#periods = 0;
	/** The requests since `lastMs`. */
	#sinceLastFailure = noRequests;

	/** Starts a streak if most requests have failed; otherwise returns undefined. */
	static begin(visits: Visits): FailureStreak | undefined {
		return visits.failed > visits.succeeded ? new FailureStreak(visits) : undefined;
	}

	private constructor(first: Visits) {
		this.startMs = first.failingSinceMs;
		this.lastMs = first.failedAtMs;
		// Ignore the successful requests of the first period, because they probably came before the failures began.
		this.add({ ...first, succeeded: 0 });
	}

	add({ failed, gaveUp, succeeded, clientErrors, forwardAuthFailures, expiredHolds, failedAtMs }: Visits): void {
		this.failed += failed;
		this.gaveUp += gaveUp;
		this.succeeded += succeeded;
		this.forwardAuthFailures += forwardAuthFailures;
		this.expiredHolds += expiredHolds;

		if (failed > succeeded) {
			this.#periods++;
			this.lastMs = failedAtMs;
			this.#sinceLastFailure = noRequests;
		} else {
			this.#sinceLastFailure = {
				failed: this.#sinceLastFailure.failed + failed,
				succeeded: this.#sinceLastFailure.succeeded + succeeded,
				clientErrors: this.#sinceLastFailure.clientErrors + clientErrors,
			};
		}
	}

	/** Whether most of the failures are visitors who gave up. */
	get isHang(): boolean {
		return this.gaveUp > this.failed / 2;
	}

	/** Whether the streak is long enough to count as an outage. */
	get hasLasted(): boolean {
		return this.lastMs - this.startMs >= durationMsMin && this.#periods >= periodsMin && this.failed >= failuresMin;
	}

	/**
	 * Returns whether the visitors' requests are succeeding again. An absence of requests does not count as a recovery.
	 */
	hasRecovered(nowMs: number, inconclusive: InconclusiveResponses): boolean {
		// Visitors who wait send few requests, so the responses to an uptime monitor would otherwise end a hang.
		const instanceHangs = this.isHang && this.forwardAuthFailures === 0;
		if (instanceHangs && this.succeeded < inconclusiveResponsesMin) return false;

		const { failed, succeeded, clientErrors } = this.#sinceLastFailure;
		const hasProof = inconclusive === "none" || (inconclusive === "4xx" && succeeded > clientErrors);
		if (!hasProof && succeeded < inconclusiveResponsesMin) return false;

		const hasEnoughEvidence = failed + succeeded >= recoveryRequests || nowMs - this.lastMs >= durationMsMin;
		const mostSucceedNow = hasEnoughEvidence && succeeded > 2 * failed;
		const mostSucceedOverall = this.succeeded >= this.failed;
		return mostSucceedNow || mostSucceedOverall;
	}

	/** The numbers for the problem's message, such as "9 of 10 in the first 15 s". */
	get summary(): string {
		const seconds = Math.round((this.lastMs - this.startMs) / 1_000);
		return `${this.failed} of ${this.failed + this.succeeded} in the first ${seconds} s`;
	}
}
