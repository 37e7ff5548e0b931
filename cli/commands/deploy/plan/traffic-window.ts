import type { TrafficCounts } from "../../../../lib/api/index.ts";
import {
	chanceOfSplit,
	countsSince,
	failedRequests,
	finishedRequests,
	meanResponseMs,
	noCounts,
	unansweredRequests,
} from "../../../../lib/traffic/index.ts";

const failuresMin = 5;
const clientErrorsMin = 10;
const overdueMin = 3;
/**
 * Significance levels for an increase in failures. A route that always has some failures gets the stricter level,
 * because it is tested many times during a watch.
 */
const significance = { firstFailures: 1e-4, usualFailures: 1e-7 };
/** A symptom that needs confirmation must recur in the requests that arrive after this time. */
const burstMs = 1_000;
/**
 * A request may always take `min`, because cold starts are slow. If there are no earlier responses to compare with, it
 * may take `unknown`.
 */
const overdueMs = { min: 5_000, unknown: 30_000 };
/**
 * While a few failures leave the outcome undecided, the watch is extended to at most this many times its normal length.
 */
const extensionMax = 3;

const share = (hits: number, total: number) => (total === 0 ? 0 : hits / total);
const failedShare = (counts: TrafficCounts) => share(failedRequests(counts), finishedRequests(counts));
const clientErrorShare = (counts: TrafficCounts) => share(counts.ClientErrors, finishedRequests(counts));

/** Compares the requests since a switch with those before the deployment. Does no I/O. */
export class TrafficWindow {
	/** The requests so far. */
	counts = noCounts;
	readonly usual: TrafficCounts;
	readonly #toleratesBurst: boolean;
	readonly #startMs: number;
	/** Timestamped request counts, going back as far as a request is allowed to wait. */
	#arrivals: { readonly atMs: number; readonly requests: number }[] = [];
	#suspicion: { readonly atMs: number; counts: TrafficCounts } | undefined;

	/** `toleratesBurst` is for containers that were not replaced, because their pooled connections may fail once. */
	constructor(usual: TrafficCounts, toleratesBurst: boolean, startMs: number) {
		this.usual = usual;
		this.#toleratesBurst = toleratesBurst;
		this.#startMs = startMs;
	}

	/**
	 * Takes the counts since the start of the window. Describes how they are worse than usual, or returns undefined if
	 * they are not.
	 */
	update(counts: TrafficCounts, nowMs: number): string | undefined {
		this.counts = counts;

		const errors = this.#findErrors(counts);
		if (errors !== undefined && !this.#toleratesBurst) return errors;
		return this.#confirm(errors ?? this.#findClientErrors(counts), nowMs) ?? this.#findOverdue(nowMs);
	}

	/** Returns whether the watch should continue beyond its `monitor` time. */
	isUndecided(monitorMs: number, nowMs: number): boolean {
		const { counts, usual } = this;
		const watchedMs = nowMs - this.#startMs;

		const unanswered = unansweredRequests(counts);
		const isUnresponsive = unanswered > 0 && finishedRequests(counts) === 0;
		const hasBacklog = unanswered >= overdueMin + usual.Waiting && unanswered > counts.Requests / 2;
		if ((isUnresponsive || hasBacklog) && watchedMs < 2 * this.#overdueMs + monitorMs) return true;

		return (this.hasMoreFailures || this.#suspicion !== undefined) && watchedMs < extensionMax * monitorMs;
	}

	/** Evaluates a low-traffic route at the end of the watch, when there is no time left to wait for more requests. */
	conclude(): string | undefined {
		const { counts, usual } = this;
		const [failed, now, before] = [failedRequests(counts), failedShare(counts), failedShare(usual)];

		// A low-traffic site never has enough requests for a statistical test.
		const failsMost = failed >= 2 && now > 0.5 && before <= 0.25;
		const failsOften = failed >= 3 && now >= 0.2 && finishedRequests(usual) > 0 && before <= now / 4;

		const isPastBurst = this.#toleratesBurst && this.#hasRecovered();
		return (failsMost || failsOften) && !isPastBurst ? this.#describeErrors(counts) : undefined;
	}

	/** Whether more requests have failed than usual, although that may be due to chance. */
	get hasMoreFailures(): boolean {
		return failedShare(this.counts) > 2 * failedShare(this.usual) + 0.02;
	}

	#hasRecovered(): boolean {
		const since = countsSince(this.#suspicion?.counts, this.counts);
		return this.#suspicion !== undefined && finishedRequests(since) > 0 && failedRequests(since) === 0;
	}

	#findErrors(counts: TrafficCounts): string | undefined {
		const [now, before] = [failedShare(counts), failedShare(this.usual)];
		if (failedRequests(counts) < failuresMin) return undefined;

		const chance = chanceOfSplit(
			{ hits: failedRequests(counts), total: finishedRequests(counts) },
			{ hits: failedRequests(this.usual), total: finishedRequests(this.usual) },
		);
		const isSignificant = chance <= (before === 0 ? significance.firstFailures : significance.usualFailures);
		const isHigher = now > Math.min(2 * before + 0.02, (1 + before) / 2);

		const failsMost = now > 0.5 && before <= 0.1;
		return failsMost || (isSignificant && isHigher) ? this.#describeErrors(counts) : undefined;
	}

	#describeErrors(counts: TrafficCounts): string {
		const verb = counts.ServerErrors >= counts.Broken ? "returned 5xx for" : "reset or timed out";
		return `${verb} ${failedRequests(counts)} of ${finishedRequests(counts)} requests${this.#describeUsual(failedRequests)}`;
	}

	#findClientErrors(counts: TrafficCounts): string | undefined {
		const isKnown = finishedRequests(this.usual) >= failuresMin && clientErrorShare(this.usual) < 0.25;
		if (!isKnown || counts.ClientErrors < clientErrorsMin || clientErrorShare(counts) <= 0.5) return undefined;

		const comparison = this.#describeUsual(({ ClientErrors }) => ClientErrors);
		return `returned 4xx for ${counts.ClientErrors} of ${finishedRequests(counts)} requests${comparison}`;
	}

	#describeUsual(count: (counts: TrafficCounts) => number): string {
		const { usual } = this;
		return usual.Requests === 0 ? "" : ` (previous version: ${count(usual)} of ${finishedRequests(usual)})`;
	}

	/**
	 * Returns the symptom only if it persists. A single page that requests the previous version's files, or a pool of
	 * stale connections, causes only a brief burst.
	 */
	#confirm(symptom: string | undefined, nowMs: number): string | undefined {
		if (symptom === undefined) {
			this.#suspicion = undefined;
			return undefined;
		}

		this.#suspicion ??= { atMs: nowMs, counts: this.counts };
		if (nowMs - this.#suspicion.atMs < burstMs) this.#suspicion.counts = this.counts;

		const since = countsSince(this.#suspicion.counts, this.counts);
		return (this.#findErrors(since) ?? this.#findClientErrors(since)) === undefined ? undefined : symptom;
	}

	#findOverdue(nowMs: number): string | undefined {
		const { counts, usual } = this;
		this.#arrivals.push({ atMs: nowMs, requests: counts.Requests });

		const last = this.#arrivals.findLastIndex(({ atMs }) => nowMs - atMs >= this.#overdueMs);
		const due = this.#arrivals[last]?.requests ?? 0;
		this.#arrivals = this.#arrivals.slice(Math.max(0, last));

		// The number of requests that were waiting before the deployment, such as long polls, shows how many may be waiting
		// now.
		const overdue = due - finishedRequests(counts);
		if (overdue < overdueMin + usual.Waiting || unansweredRequests(counts) <= counts.Requests / 2) return undefined;

		const limit = `${Math.round(this.#overdueMs / 1_000)} s`;
		return `left ${unansweredRequests(counts)} of ${counts.Requests} requests unanswered, some for over ${limit}`;
	}

	/**
	 * How long a request may wait before it is overdue. The slowest response may be an outlier, so the limit is capped at
	 * what most requests could plausibly take.
	 */
	get #overdueMs(): number {
		const { usual } = this;
		if (usual.Responses === 0) return overdueMs.unknown;

		const plausibleMs = Math.max(overdueMs.unknown, 4 * meanResponseMs(usual));
		const slowestMs = Math.max(usual.SlowestMs, meanResponseMs(usual));
		return Math.max(overdueMs.min, Math.min(2 * slowestMs, plausibleMs));
	}
}
