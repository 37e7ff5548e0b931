import type { TrafficCounts } from "../../../../lib/api/index.ts";
import {
	approximatePValue,
	countRequestsWithoutResponse,
	countsSince,
	failedRequests,
	finishedRequests,
	meanResponseMs,
	noCounts,
} from "../../../../lib/traffic/index.ts";

/**
 * Decides whether real traffic has become worse since a deployment switched to the new version. There are three
 * symptoms: failures (5xx responses and broken connections), client errors (4xx), and requests that stay unanswered.
 * Each is compared with the route's usual traffic, which was recorded before the deployment.
 */

/** The minimum number of requests with each symptom that can fail a deployment while it is being watched. */
const failuresMin = 5;
const clientErrorsMin = 10;
const overdueMin = 3;
/** Unanswered requests must also make up this share of all requests, beyond those that are usually waiting. */
const overdueShareMin = 0.1;
/** Visitors who gave up while their request was held show up as unanswered in this time after the release. */
const releaseMs = 4_000;
/**
 * The p-values at which an increase in failures is significant. The test is repeated many times during a watch, so a
 * route that always has some failures needs the stricter level to avoid false alarms.
 */
const significance = { withoutUsualFailures: 1e-4, withUsualFailures: 1e-7 };
/**
 * A symptom that lasts no longer than this is a harmless burst. To be confirmed, it must also show in later requests.
 */
const burstMs = 1_000;
/**
 * Bounds for how long a request may stay unanswered. The limit is never below `min`, because cold starts are slow.
 * `withoutBaseline` is the limit if there are no earlier responses to compare with.
 */
const overdueLimitsMs = { min: 5_000, withoutBaseline: 30_000 };
/** If there are too few failures to decide, the watch is extended to at most this many times its normal length. */
const extensionFactorMax = 3;

const ratio = (hits: number, total: number) => (total === 0 ? 0 : hits / total);
const failureRate = (counts: TrafficCounts) => ratio(failedRequests(counts), finishedRequests(counts));
const clientErrorRate = (counts: TrafficCounts) => ratio(counts.ClientErrors, finishedRequests(counts));

/** Compares the requests since a switch to the new version with those before the deployment. Does no I/O. */
export class TrafficWindow {
	/** The requests so far. */
	counts = noCounts;
	/** The route's requests before the deployment. */
	readonly usual: TrafficCounts;
	readonly #toleratesBurst: boolean;
	readonly #startMs: number;
	#abandonedAtRelease = 0;
	/** Since when too many requests have been unanswered. */
	#backlogSinceMs: number | undefined;
	/** Set while a symptom awaits confirmation: when it was first seen, and the counts after the initial burst. */
	#unconfirmed: { readonly atMs: number; counts: TrafficCounts } | undefined;

	/**
	 * With `toleratesBurst`, failures count only if they persist. This is meant for traffic that involves containers that
	 * were not replaced, because their pooled connections to a replaced service may each fail once.
	 */
	constructor(usual: TrafficCounts, toleratesBurst: boolean, startMs: number) {
		this.usual = usual;
		this.#toleratesBurst = toleratesBurst;
		this.#startMs = startMs;
	}

	/**
	 * Records the counts since the start of the window. Returns a description of how they are worse than usual, or
	 * undefined if they are not.
	 */
	update(counts: TrafficCounts, nowMs: number): string | undefined {
		this.counts = counts;

		const errors = this.#findErrors(counts);
		if (errors !== undefined && !this.#toleratesBurst) return errors;

		const symptom = errors ?? this.#findClientErrors(counts);
		return this.#confirm(symptom, nowMs) ?? this.#findOverdue(nowMs);
	}

	/** Returns whether the watch should continue beyond its `monitor` time. */
	isUndecided(monitorMs: number, nowMs: number): boolean {
		const { counts } = this;
		const watchedMs = nowMs - this.#startMs;

		// If requests are piling up, wait long enough for them to become overdue.
		const isUnresponsive = counts.Requests > this.#abandonedAtRelease && finishedRequests(counts) === 0;
		const hasBacklog = this.#backlogSinceMs !== undefined;
		if ((isUnresponsive || hasBacklog) && watchedMs < 2 * this.#overdueAfterMs + monitorMs) return true;

		return (this.hasMoreFailures || this.#unconfirmed !== undefined) && watchedMs < extensionFactorMax * monitorMs;
	}

	/**
	 * Makes the final decision at the end of the watch. Returns a description of the failures, or undefined if the
	 * version passes.
	 */
	conclude(): string | undefined {
		const { counts, usual } = this;
		const [failed, rate, usualRate] = [failedRequests(counts), failureRate(counts), failureRate(usual)];

		// A low-traffic site never has enough requests for the statistical test in `update`, so use simple thresholds.
		const failsMost = failed >= 2 && rate > 0.5 && usualRate <= 0.25;
		const failsOften = failed >= 3 && rate >= 0.2 && finishedRequests(usual) > 0 && usualRate <= rate / 4;

		const isPastBurst = this.#toleratesBurst && this.#hasRecovered();
		return (failsMost || failsOften) && !isPastBurst ? this.#describeErrors(counts) : undefined;
	}

	/** Whether the failure rate is clearly above the usual one, although that may not be statistically significant. */
	get hasMoreFailures(): boolean {
		return failureRate(this.counts) > 2 * failureRate(this.usual) + 0.02;
	}

	#hasRecovered(): boolean {
		const since = countsSince(this.#unconfirmed?.counts, this.counts);
		return this.#unconfirmed !== undefined && finishedRequests(since) > 0 && failedRequests(since) === 0;
	}

	#findErrors(counts: TrafficCounts): string | undefined {
		const [rate, usualRate] = [failureRate(counts), failureRate(this.usual)];
		if (failedRequests(counts) < failuresMin) return undefined;

		const pValue = approximatePValue(
			{ hits: failedRequests(counts), total: finishedRequests(counts) },
			{ hits: failedRequests(this.usual), total: finishedRequests(this.usual) },
		);
		const pValueMax = usualRate === 0 ? significance.withoutUsualFailures : significance.withUsualFailures;
		const isSignificant = pValue <= pValueMax;

		// The increase must also be large: more than twice the usual rate or, if that is already high, halfway to 100 %.
		const isHigher = rate > Math.min(2 * usualRate + 0.02, (1 + usualRate) / 2);

		const failsMost = rate > 0.5 && usualRate <= 0.1;
		return failsMost || (isSignificant && isHigher) ? this.#describeErrors(counts) : undefined;
	}

	#describeErrors(counts: TrafficCounts): string {
		const verb = counts.ServerErrors >= counts.Broken ? "returned 5xx for" : "reset or timed out";
		return `${verb} ${failedRequests(counts)} of ${finishedRequests(counts)} requests${this.#describeUsual(failedRequests)}`;
	}

	#findClientErrors(counts: TrafficCounts): string | undefined {
		const areUsuallyRare = finishedRequests(this.usual) >= failuresMin && clientErrorRate(this.usual) < 0.25;
		if (!areUsuallyRare || counts.ClientErrors < clientErrorsMin || clientErrorRate(counts) <= 0.5) return undefined;

		const comparison = this.#describeUsual(({ ClientErrors }) => ClientErrors);
		return `returned 4xx for ${counts.ClientErrors} of ${finishedRequests(counts)} requests${comparison}`;
	}

	#describeUsual(count: (counts: TrafficCounts) => number): string {
		const { usual } = this;
		return usual.Requests === 0 ? "" : ` (previous version: ${count(usual)} of ${finishedRequests(usual)})`;
	}

	/**
	 * Returns the symptom only if it also shows in the requests after the initial burst. A brief burst is harmless: it
	 * can come from a single open page that requests the previous version's files, or from a pool of stale connections.
	 */
	#confirm(symptom: string | undefined, nowMs: number): string | undefined {
		if (symptom === undefined) {
			this.#unconfirmed = undefined;
			return undefined;
		}

		this.#unconfirmed ??= { atMs: nowMs, counts: this.counts };
		if (nowMs - this.#unconfirmed.atMs < burstMs) this.#unconfirmed.counts = this.counts;

		const since = countsSince(this.#unconfirmed.counts, this.counts);
		return (this.#findErrors(since) ?? this.#findClientErrors(since)) === undefined ? undefined : symptom;
	}

	/** Returns a description if too many requests have been unanswered for too long. */
	#findOverdue(nowMs: number): string | undefined {
		const { counts, usual } = this;
		const watchedMs = nowMs - this.#startMs;
		const withoutResponse = countRequestsWithoutResponse(counts);
		if (watchedMs < releaseMs) this.#abandonedAtRelease = Math.max(0, withoutResponse - counts.Waiting);

		// Long polls were waiting before the deployment, too. Other requests are in progress for as long as this version
		// takes to respond, which is long while it works off the held ones. Allow twice as many of both.
		const inProgress = (counts.Requests * meanResponseMs(counts)) / Math.max(1, watchedMs);
		const unanswered = withoutResponse - this.#abandonedAtRelease;
		const excess = unanswered - 2 * Math.max(usual.Waiting, inProgress);

		const hasBacklog = excess >= Math.max(overdueMin, overdueShareMin * counts.Requests);
		this.#backlogSinceMs = hasBacklog ? (this.#backlogSinceMs ?? nowMs) : undefined;
		if (nowMs - (this.#backlogSinceMs ?? nowMs) < this.#overdueAfterMs) return undefined;

		const limit = `${Math.round(this.#overdueAfterMs / 1_000)} s`;
		return `left ${unanswered} of ${counts.Requests} requests unanswered, some for over ${limit}`;
	}

	/**
	 * How long a request may wait before it is overdue: twice as long as the slowest response before the deployment. That
	 * response may be an outlier, so the limit is capped at 30 seconds or four times the mean, whichever is longer.
	 */
	get #overdueAfterMs(): number {
		const { usual } = this;
		if (usual.Responses === 0) return overdueLimitsMs.withoutBaseline;

		const capMs = Math.max(overdueLimitsMs.withoutBaseline, 4 * meanResponseMs(usual));
		const slowestMs = Math.max(usual.SlowestMs, meanResponseMs(usual));
		return Math.max(overdueLimitsMs.min, Math.min(2 * slowestMs, capMs));
	}
}
