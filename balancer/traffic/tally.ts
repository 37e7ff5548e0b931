import { isDeepStrictEqual } from "node:util";
import type { RouteTraffic, TrafficCounts } from "../../protocol/api/index.ts";
import {
	addCounts,
	countsSince,
	departureSeconds,
	failedRequests,
	finishedRequests,
	meanResponseMs,
	noCounts,
} from "../../protocol/traffic/index.ts";
import type { TrafficIncrease } from "./server-meter.ts";

export const noTraffic: RouteTraffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
export const noIncrease: TrafficIncrease = { counts: noCounts, pinned: 0, failedConnections: 0 };

export function addIncreases(a: TrafficIncrease, b: TrafficIncrease): TrafficIncrease {
	return {
		counts: addCounts(a.counts, b.counts),
		pinned: a.pinned + b.pinned,
		failedConnections: a.failedConnections + b.failedConnections,
	};
}

/** The counts between two regular readings. */
export interface PeriodCounts extends TrafficCounts {
	/** Requests whose visitors gave up waiting. HAProxy's counters do not show them. */
	readonly GaveUp?: number;
}

/** Accumulates the traffic of a route or an instance since the balancer first saw it, across HAProxy reloads. */
export class Tally {
	total = noIncrease;
	/**
	 * The numbers for `disco routes` and the metrics, as of the end of the last period. This remains the same object
	 * until they change.
	 */
	report = noTraffic;
	/**
	 * The number of visitors who gave up waiting. It is kept apart from `total`, because a visitor can raise it at will,
	 * and `total` decides about ejections and deployments.
	 */
	gaveUp = 0;
	/** The responses of the current period that the balancer has returned itself. `Responses` does not include them. */
	ownResponses = 0;
	/** See `InstanceTraffic.Departures`. */
	readonly departures: number[] = [];
	#periodStart = noCounts;
	#gaveUpBeforePeriod = 0;

	add(increase: TrafficIncrease): void {
		// Gauges are current values and not sums, so the new ones replace the previous ones.
		const withoutGauges = { ...this.total.counts, Open: 0, Waiting: 0, SlowestMs: 0 };
		this.total = addIncreases({ ...this.total, counts: withoutGauges }, increase);
	}

	/** Counts a client that left without a response. */
	addDeparture(waitedMs: number): void {
		const seconds = departureSeconds(waitedMs);
		while (this.departures.length < seconds) this.departures.push(0);
		this.departures[seconds] = (this.departures[seconds] ?? 0) + 1;
	}

	/** Updates the report, and returns the counts of the period. */
	endPeriod(seconds: number, { isHttp }: { readonly isHttp: boolean }): PeriodCounts {
		const { counts } = this.total;
		const period = countsSince(this.#periodStart, counts);
		const GaveUp = this.gaveUp - this.#gaveUpBeforePeriod;
		const finished = finishedRequests(period) + this.ownResponses + GaveUp;
		this.#periodStart = counts;
		this.ownResponses = 0;
		this.#gaveUpBeforePeriod = this.gaveUp;

		// Rates are rounded to one decimal place.
		const rate = (count: number) => Math.round((10 * count) / seconds) / 10;
		const MeanMs = period.Responses > 0 ? Math.round(meanResponseMs(period)) : this.report.MeanMs;
		// A request that waits fails in a later period, so errors are compared with the requests that have ended.
		const errors = failedRequests(period) + GaveUp;
		const requests = errors > 0 && isHttp ? Math.max(errors, finished) : period.Requests;
		const report = {
			Requests: counts.Requests,
			Errors: failedRequests(counts) + this.gaveUp,
			RequestsPerSecond: rate(requests),
			ErrorsPerSecond: rate(errors),
			...(counts.ClientErrors > 0 && { ClientErrors: counts.ClientErrors }),
			...(counts.Open > 0 && { Open: counts.Open }),
			...(MeanMs !== undefined && { MeanMs }),
		};

		if (!isDeepStrictEqual(report, this.report)) this.report = report;
		return { ...period, GaveUp };
	}
}
