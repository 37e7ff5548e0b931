import type { InstanceTraffic, TrafficCounts, TrafficHistory, TrafficReport } from "../../../../lib/api/index.ts";
import { addCounts, countsSince, noCounts } from "../../../../lib/traffic/index.ts";

/** A route's usual traffic is taken from its most recent minutes, going back until this many requests are covered. */
const usualRequests = 200;

/** The traffic of one instance of one route, as reported by one balancer. */
export interface Reading extends InstanceTraffic {
	readonly balancer: string;
	readonly route: string;
}

export function listReadings(report: TrafficReport): readonly Reading[] {
	return report.Balancers.flatMap(({ Node: balancer, Routes }) =>
		Routes.flatMap(({ Address: route, Instances = [] }) => Instances.map((each) => ({ ...each, balancer, route }))),
	);
}

export function selectReadings(report: TrafficReport, node: string, ids: readonly string[]): readonly Reading[] {
	return listReadings(report).filter(({ Node, ID }) => Node === node && ids.includes(ID));
}

export const readingKey = ({ balancer, route, Node, ID }: Reading) => `${balancer} ${route} ${Node} ${ID}`;

/** The counters of a route or of some of its instances, each under a stable key. */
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
 * Sums the requests between two readings. Each counter is compared with its own earlier value, because a balancer may
 * restart.
 */
export function countsBetween(earlier: Counters, now: Counters): TrafficCounts {
	return [...now].map(([name, counts]) => countsSince(earlier.get(name), counts)).reduce(addCounts, noCounts);
}

/** Returns a route's recent requests across all balancers. The report must use the `summary` view. */
export function recentCounts({ Balancers }: TrafficReport, route: string): TrafficCounts {
	const details = Balancers.flatMap(({ Routes }) => Routes).filter(({ Address }) => Address === route);
	return details.map(({ History }) => (History ? sumRecentSteps(History) : noCounts)).reduce(addCounts, noCounts);
}

function sumRecentSteps({ Total }: TrafficHistory): TrafficCounts {
	const sums = { requests: 0, clientErrors: 0, errors: 0, responseMs: 0 };

	for (let step = Total.Requests.length - 1; step >= 0 && sums.requests < usualRequests; step--) {
		const requests = Total.Requests[step] ?? 0;
		sums.requests += requests;
		sums.clientErrors += Total.ClientErrors[step] ?? 0;
		sums.errors += Total.Errors[step] ?? 0;
		sums.responseMs += requests * (Total.MeanMs[step] ?? 0);
	}

	// A slow request can end in a later step than the one in which it began.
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

const isGated = ({ Role }: InstanceTraffic) => Role === "waits" || Role === "held";

/** Returns the balancers that do not yet use an instance on every one of its routes that is being served. */
export function findBalancersNotUsing(report: TrafficReport, node: string, id: string): readonly string[] {
	const isLoaded = (instance: InstanceTraffic) =>
		instance.InRotation || instance.Ejected || (instance.StandsBy === true && !isGated(instance));
	const isOwn = ({ Node, ID }: InstanceTraffic) => Node === node && ID === id;

	const lacking = report.Balancers.filter(({ Routes }) => {
		const served = Routes.flatMap(({ Instances = [] }) => (Instances.some(isLoaded) ? Instances.filter(isOwn) : []));
		const isLoading = Routes.some(({ IsLoading, Instances }) => IsLoading && Instances?.some(isOwn));
		return isLoading || served.length === 0 || !served.every(isLoaded);
	});
	return [...lacking.map(({ Node }) => Node), ...report.Silent];
}
