import type { InstanceTraffic, TrafficCounts, TrafficHistory, TrafficReport } from "../../protocol/api/index.ts";
import { addCounts, countsSince, noCounts } from "../../protocol/traffic/index.ts";

/**
 * A route's usual traffic is the sum of its most recent minutes, as many as it takes to reach this number of requests.
 */
const usualRequests = 200;

/** The traffic of one instance of one route, as reported by one balancer. */
export interface Reading extends InstanceTraffic {
	readonly balancer: string;
	readonly route: string;
}

/** A route's requests before the deployment. */
export interface UsualTraffic extends TrafficCounts {
	/** Over the last two steps of the history. `peak` is the higher one, because traffic may have only just begun. */
	readonly successesPerMs?: { readonly mean: number; readonly peak: number };
	/** `InstanceTraffic.Departures`, as shares of all requests. */
	readonly departureShares?: readonly number[];
}

export function listReadings(report: TrafficReport): readonly Reading[] {
	return report.Balancers.flatMap(({ Node: balancer, Routes }) =>
		Routes.flatMap(({ Address: route, Instances = [] }) => Instances.map((each) => ({ ...each, balancer, route }))),
	);
}

/** Returns the readings of the instances with these IDs on one node. */
export function selectReadings(readings: readonly Reading[], node: string, ids: readonly string[]): readonly Reading[] {
	return readings.filter(({ Node, ID }) => Node === node && ids.includes(ID));
}

export const readingKey = ({ balancer, route, Node, ID }: Reading) => `${balancer} ${route} ${Node} ${ID}`;

/**
 * The cumulative counters of a route or of some of its instances. A key identifies the same counter in every report.
 */
export type Counters = ReadonlyMap<string, TrafficCounts>;

export function instanceCounters(readings: readonly Reading[]): Counters {
	return new Map(readings.map((reading) => [readingKey(reading), reading.Counts]));
}

export function routeCounters({ Balancers }: TrafficReport, route: string): Counters {
	return new Map(
		Balancers.flatMap(({ Node, Routes }) =>
			Routes.flatMap(({ Address, Counts }) => (Address === route && Counts ? [[Node, Counts] as const] : [])),
		),
	);
}

/**
 * Returns the total number of requests between two snapshots. Each counter is compared with its own earlier value
 * before summing, because a balancer may have restarted and reset its counters.
 */
export function countsBetween(earlier: Counters, now: Counters): TrafficCounts {
	return [...now].map(([name, counts]) => countsSince(earlier.get(name), counts)).reduce(addCounts, noCounts);
}

/** Sums `InstanceTraffic.Departures` between two snapshots. */
export function departuresBetween(earlier: readonly Reading[], now: readonly Reading[]): readonly number[] {
	const earlierByKey = new Map(earlier.map((reading) => [readingKey(reading), reading.Departures]));

	const sums: number[] = [];
	for (const reading of now) {
		const before = earlierByKey.get(readingKey(reading)) ?? [];
		for (const [seconds, count] of (reading.Departures ?? []).entries())
			sums[seconds] = (sums[seconds] ?? 0) + Math.max(0, count - (before[seconds] ?? 0));
	}
	return sums;
}

/**
 * Returns a route's recent requests across all balancers. Errors that may be older than `errorAgeMs` are left out,
 * because a rolled-back version must not excuse itself in the next run. The report must use the `summary` view.
 */
export function recentCounts({ Balancers }: TrafficReport, route: string, errorAgeMs = Infinity): UsualTraffic {
	const details = Balancers.flatMap(({ Routes }) => Routes).filter(({ Address }) => Address === route);
	const histories = details.flatMap(({ History }) => History ?? []);
	const counts = histories.map((history) => sumRecentSteps(history, errorAgeMs)).reduce(addCounts, noCounts);

	const rates = histories.map(recentSuccessesPerMs);
	const sum = (name: "mean" | "peak") => rates.reduce((total, each) => total + each[name], 0);
	return { ...counts, successesPerMs: { mean: sum("mean"), peak: sum("peak") } };
}

function recentSuccessesPerMs({ Total, StepMs, EndMs }: TrafficHistory) {
	const { Requests, ClientErrors, Errors, GaveUp = [] } = Total;
	const successes = (step: number) =>
		[ClientErrors, Errors, GaveUp].reduce((rest, series) => rest - (series.at(step) ?? 0), Requests.at(step) ?? 0);

	const lastStepMs = EndMs % StepMs || StepMs;
	return {
		mean: (successes(-2) + successes(-1)) / (StepMs + lastStepMs),
		peak: Math.max(successes(-2) / StepMs, successes(-1) / lastStepMs),
	};
}

/** Adds up the newest time steps of a history, until they contain `usualRequests` requests. */
function sumRecentSteps({ Total, StepMs }: TrafficHistory, errorAgeMs: number): TrafficCounts {
	const sums = { requests: 0, clientErrors: 0, errors: 0, responseMs: 0 };

	for (let step = Total.Requests.length - 1; step >= 0 && sums.requests < usualRequests; step--) {
		const requests = Total.Requests[step] ?? 0;
		sums.requests += requests;
		sums.responseMs += requests * (Total.MeanMs[step] ?? 0);
		if ((Total.Requests.length - step) * StepMs > errorAgeMs) continue;

		sums.clientErrors += Total.ClientErrors[step] ?? 0;
		sums.errors += Total.Errors[step] ?? 0;
	}

	// A slow request may be counted in one step, and its error in a later one. Make sure that the errors do not exceed
	// the requests.
	const Requests = Math.round(Math.max(sums.requests, sums.errors + sums.clientErrors));
	return {
		...noCounts,
		Requests,
		Responses: Requests,
		ClientErrors: Math.round(sums.clientErrors),
		ServerErrors: Math.round(sums.errors),
		ResponseMs: sums.responseMs,
	};
}

/** Returns whether a deployment keeps requests away from the instance, by putting it in standby or holding them. */
const isBlockedByDeployment = ({ Role }: InstanceTraffic) => Role === "waits" || Role === "held";

/**
 * Returns the nodes whose balancers do not use an instance yet. A balancer uses the instance once HAProxy has it on all
 * of the instance's routes. Routes on which HAProxy has no instance at all are ignored.
 */
export function findBalancersNotUsing(report: TrafficReport, node: string, id: string): readonly string[] {
	// HAProxy also has the instances that it has ejected, or that deliberately get no requests, for example with weight
	// 0.
	const isLoaded = (instance: InstanceTraffic) =>
		instance.InRotation || instance.Ejected || (instance.StandsBy === true && !isBlockedByDeployment(instance));
	const isThisInstance = ({ Node, ID }: InstanceTraffic) => Node === node && ID === id;

	const notUsing = report.Balancers.filter(({ Routes }) => {
		const entries = Routes.flatMap(({ Instances = [] }) =>
			Instances.some(isLoaded) ? Instances.filter(isThisInstance) : [],
		);
		const awaitsReload = Routes.some(({ IsLoading, Instances }) => IsLoading && Instances?.some(isThisInstance));
		return awaitsReload || entries.length === 0 || !entries.every(isLoaded);
	});
	return notUsing.map(({ Node }) => Node);
}
