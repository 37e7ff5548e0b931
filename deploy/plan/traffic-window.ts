import type { TrafficCounts } from "../../protocol/api/index.ts";
import {
	approximatePValue,
	countsSince,
	failedRequests,
	finishedRequests,
	noCounts,
} from "../../protocol/traffic/index.ts";
import { OverdueRequests } from "./overdue-requests.ts";
import type { UsualTraffic } from "./readings.ts";

/**
 * Decides whether real traffic has become worse since a deployment switched to the new version. There are three
 * symptoms: failures (5xx responses and broken connections), 4xx responses in place of successes, and overdue requests.
 * Each is compared with the route's usual traffic, which was recorded before the deployment.
 */

/** The minimum number of requests with each symptom that can fail a deployment while it is being watched. */
const failuresMin = 5;
const clientErrorsMin = 10;
/** Visitors come in bursts, so it takes this many missing successes to decide before the end of the watch. */
const missingSuccessesMin = 100;
/**
 * The p-values at which an increase in failures is significant. The test is repeated many times during a watch, so a
 * route that always has some failures needs the stricter level to avoid false alarms.
 */
const significance = { withoutUsualFailures: 1e-4, withUsualFailures: 1e-7 };
/**
 * A symptom that lasts no longer than this is a harmless burst. To be confirmed, it must also show in later requests.
 */
const burstMs = 1_000;
/** If there are too few failures to decide, the watch is extended to at most this many times its normal length. */
const extensionFactorMax = 3;

const ratio = (hits: number, total: number) => (total === 0 ? 0 : hits / total);
const failureRate = (counts: TrafficCounts) => ratio(failedRequests(counts), finishedRequests(counts));
const clientErrorRate = (counts: TrafficCounts) => ratio(counts.ClientErrors, finishedRequests(counts));

/** The totals since the switch. */
export interface WatchedTotals {
	readonly counts: TrafficCounts;
	/** See `InstanceTraffic.Departures`. */
	readonly departures: readonly number[];
	/** How many requests would have succeeded by now, at the rate before the switch. */
	readonly expectedSuccesses: number;
}

/** Compares the requests since a switch to the new version with those before the deployment. Does no I/O. */
export class TrafficWindow {
	/** The requests so far. */
	counts = noCounts;
	/** The route's requests before the deployment. */
	readonly usual: TrafficCounts;
	readonly #toleratesBurst: boolean;
	readonly #startMs: number;
	readonly overdue: OverdueRequests;
	/** How many successes are missing, if that is most of the expected ones. */
	#missingSuccesses = 0;
	/** Describes 4xx responses that have taken the place of the successes. */
	#refusals: string | undefined;
	/** Set while a symptom awaits confirmation: when it was first seen, and the counts after the initial burst. */
	#unconfirmed: { readonly atMs: number; counts: TrafficCounts } | undefined;

	/**
	 * With `toleratesBurst`, failures count only if they persist. This is meant for traffic that involves containers that
	 * were not replaced, because their pooled connections to a replaced service may each fail once.
	 */
	constructor(usual: UsualTraffic, toleratesBurst: boolean, startMs: number) {
		this.usual = usual;
		this.overdue = new OverdueRequests(usual);
		this.#toleratesBurst = toleratesBurst;
		this.#startMs = startMs;
	}

	/**
	 * Records the counts since the start of the window. Returns a description of how they are worse than usual, or
	 * undefined if they are not.
	 */
	update({ counts, departures, expectedSuccesses }: WatchedTotals, nowMs: number): string | undefined {
		this.counts = counts;

		const missing = expectedSuccesses - (counts.Responses - counts.ClientErrors - counts.ServerErrors);
		this.#missingSuccesses = missing > expectedSuccesses / 2 ? missing : 0;

		const errors = this.#findErrors(counts);
		if (errors !== undefined && !this.#toleratesBurst) return errors;

		const confirmed = this.#confirm(errors ?? this.#findClientErrors(counts), nowMs);
		this.#refusals = errors === undefined ? confirmed : undefined;

		const isCertain = errors !== undefined || this.#missingSuccesses >= missingSuccessesMin;
		return (isCertain ? confirmed : undefined) ?? this.overdue.update(counts, departures, nowMs - this.#startMs);
	}

	/** Returns whether the watch should continue beyond its `monitor` time. */
	isUndecided(monitorMs: number, nowMs: number): boolean {
		const watchedMs = nowMs - this.#startMs;

		// If requests are piling up, wait long enough for them to become overdue.
		if (this.overdue.isUndecided && watchedMs < 2 * this.overdue.limitMs + monitorMs) return true;

		return (this.hasMoreFailures || this.#unconfirmed !== undefined) && watchedMs < extensionFactorMax * monitorMs;
	}

	/**
	 * Makes the final decision at the end of the watch. Returns a description of the failures, or undefined if the
	 * version passes.
	 */
	conclude(): string | undefined {
		const { counts, usual } = this;
		if (this.#refusals !== undefined && this.#missingSuccesses >= clientErrorsMin) return this.#refusals;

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
		// A scanner adds 4xx responses, but takes no success away.
		if (this.#missingSuccesses === 0) return undefined;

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
}
