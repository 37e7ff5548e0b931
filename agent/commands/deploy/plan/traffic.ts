import type { InstanceTraffic, TrafficCounts, TrafficReport } from "../../../../lib/api/index.ts";
import {
	addCounts,
	countsSince,
	failedRequests,
	failsMostRequests,
	finishedRequests,
	judgeAgainst,
	meanResponseMs,
	noCounts,
} from "../../../../lib/traffic/index.ts";

/** An instance of one route at one balancer. */
export interface Reading extends InstanceTraffic {
	readonly balancer: string;
	readonly route: string;
}

export function readingsOf(report: TrafficReport, node: string, ids: readonly string[]): readonly Reading[] {
	const all = report.Balancers.flatMap(({ Node: balancer, Routes }) =>
		Routes.flatMap(({ Address: route, Instances = [] }) => Instances.map((each) => ({ ...each, balancer, route }))),
	);
	return all.filter(({ Node, ID }) => Node === node && ids.includes(ID));
}

/** Adds up the requests between two readings. Each counter is compared with itself, because a balancer may restart. */
export function countsBetween(earlier: readonly Reading[], now: readonly Reading[]): TrafficCounts {
	const counterName = ({ balancer, route, ID }: Reading) => `${balancer} ${route} ${ID}`;
	const before = new Map(earlier.map((reading) => [counterName(reading), reading.Counts]));
	return now
		.map((reading) => countsSince(before.get(counterName(reading)), reading.Counts))
		.reduce(addCounts, noCounts);
}

/** Returns the balancers that do not use an instance yet, on all of its routes that other instances serve. */
export function balancersWithout(report: TrafficReport, node: string, id: string): readonly string[] {
	const isLoaded = ({ InRotation, Ejected, StandsBy }: InstanceTraffic) => InRotation || Ejected || StandsBy === true;
	const isOwn = ({ Node, ID }: InstanceTraffic) => Node === node && ID === id;

	const lacking = report.Balancers.filter(({ Routes }) => {
		const served = Routes.flatMap(({ Instances = [] }) => (Instances.some(isLoaded) ? Instances.filter(isOwn) : []));
		return served.length === 0 || !served.every(isLoaded);
	});
	return [...lacking.map(({ Node }) => Node), ...report.Silent];
}

export interface Sample {
	readonly own: TrafficCounts;
	readonly previous: TrafficCounts;
	/** Whether both counts cover the same period. Otherwise the previous version was stopped first. */
	readonly isSimultaneous: boolean;
	readonly isEjected: boolean;
}

export interface Assessment {
	/** `hanging` is bad if it lasts. `suspect` has failures, but too few to decide. */
	readonly state: "good" | "unknown" | "suspect" | "slow" | "hanging" | "failing";
	/** Follows the container's name. */
	readonly text: string;
}

/** Applies the balancers' judge to a new version. */
export function assess({ own, previous, isSimultaneous, isEjected }: Sample): Assessment {
	const judgement = judgeAgainst(own, previous, { expectsFailures: !isSimultaneous });
	const reason = judgement.state === "bad" ? judgement.reason : undefined;

	// An ejection ends the sample before this judge may be sure, and a quiet site gives it few requests to compare.
	const isOutlier = isEjected && failedRequests(own) >= 3;
	const failsAlone = failsMostRequests(own) && failedRequests(previous) <= finishedRequests(previous) / 10;
	if (reason === "errors" || isOutlier || failsAlone)
		return { state: "failing", text: describeFailures(own, previous) };

	if (judgement.state === "bad") {
		const text = `${judgement.text} (previous version: ${judgement.siblingsText})`;
		return { state: reason === "slow" ? "slow" : "hanging", text };
	}

	const isMute = own.Responses === 0 && own.Requests > 0 && previous.Responses > 0;
	if (isMute && (isEjected || own.Requests >= 5))
		return { state: "hanging", text: `responded to none of ${own.Requests} requests` };

	const isSuspect = judgement.state === "unknown" && (failedRequests(own) > 0 || isMute);
	return { state: isSuspect ? "suspect" : judgement.state, text: "" };
}

function describeFailures(own: TrafficCounts, previous: TrafficCounts): string {
	const share = (counts: TrafficCounts) => `${failedRequests(counts)} of ${finishedRequests(counts)}`;
	const verb = own.ServerErrors >= own.Broken ? "returned 5xx for" : "reset or timed out";
	return `${verb} ${share(own)} requests${previous.Requests === 0 ? "" : ` (previous version: ${share(previous)})`}`;
}

const counted = (count: number, noun: string) => `${count} ${noun}${count === 1 ? "" : "s"}`;

export function describeSample({ own, previous }: Sample): string {
	const quality = (counts: TrafficCounts) =>
		`${counted(failedRequests(counts), "error")}${counts.Responses === 0 ? "" : `, ${Math.round(meanResponseMs(counts))} ms`}`;
	const comparison = previous.Requests === 0 ? "" : ` (previous version: ${quality(previous)})`;

	// Requests from just before the watch are judged, too, if they end during it.
	const requests = Math.max(own.Requests, finishedRequests(own));
	return `${counted(requests, "request")}, ${quality(own)}${comparison}`;
}
