import type { TrafficCounts } from "../api/index.ts";

export const noCounts: TrafficCounts = {
	Requests: 0,
	Responses: 0,
	ClientErrors: 0,
	ServerErrors: 0,
	Broken: 0,
	ResponseMs: 0,
	SlowestMs: 0,
	Open: 0,
	Waiting: 0,
};

/**
 * Returns the counts for the period between two readings. If the counters were reset in between, the period starts at
 * the reset.
 */
export function countsSince(earlier: TrafficCounts | undefined, now: TrafficCounts): TrafficCounts {
	if (earlier === undefined || now.Requests < earlier.Requests || now.Responses < earlier.Responses) return now;

	return {
		...now,
		Requests: now.Requests - earlier.Requests,
		Responses: now.Responses - earlier.Responses,
		ClientErrors: now.ClientErrors - earlier.ClientErrors,
		ServerErrors: now.ServerErrors - earlier.ServerErrors,
		Broken: now.Broken - earlier.Broken,
		ResponseMs: now.ResponseMs - earlier.ResponseMs,
	};
}

/** Adds the counts of two instances or balancers for the same period. */
export function addCounts(a: TrafficCounts, b: TrafficCounts): TrafficCounts {
	return {
		Requests: a.Requests + b.Requests,
		Responses: a.Responses + b.Responses,
		ClientErrors: a.ClientErrors + b.ClientErrors,
		ServerErrors: a.ServerErrors + b.ServerErrors,
		Broken: a.Broken + b.Broken,
		ResponseMs: a.ResponseMs + b.ResponseMs,
		SlowestMs: Math.max(a.SlowestMs, b.SlowestMs),
		Open: a.Open + b.Open,
		Waiting: a.Waiting + b.Waiting,
	};
}

export function failedRequests({ ServerErrors, Broken }: TrafficCounts): number {
	return ServerErrors + Broken;
}

/** Returns the number of requests whose outcome is known. */
export function finishedRequests({ Responses, Broken }: TrafficCounts): number {
	return Responses + Broken;
}

/** Returns the number of requests that are still waiting for a response, or whose clients have given up. */
export function countRequestsWithoutResponse(counts: TrafficCounts): number {
	return Math.max(0, counts.Requests - finishedRequests(counts));
}

/** Returns the fraction of finished requests that got a 2xx or 3xx response, or undefined if none have finished. */
export function successRate(counts: TrafficCounts): number | undefined {
	const finished = finishedRequests(counts);
	return finished === 0
		? undefined
		: Math.max(0, counts.Responses - counts.ClientErrors - counts.ServerErrors) / finished;
}

/** Returns the mean time until the response headers arrived, or 0 if there were no responses. */
export function meanResponseMs({ ResponseMs, Responses }: TrafficCounts): number {
	return Responses === 0 ? 0 : ResponseMs / Responses;
}
