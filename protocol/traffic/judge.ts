import type { TrafficCounts } from "../api/index.ts";
import {
	addCounts,
	countRequestsWithoutResponse,
	failedRequests,
	finishedRequests,
	meanResponseMs,
	noCounts,
	successRate,
} from "./counts.ts";
import { approximatePValue, type Proportion } from "./p-value.ts";

/**
 * Detects outliers among the instances of a route by comparing each instance's traffic with that of its siblings, which
 * are the other instances. There are three symptoms: errors, unanswered requests and slow responses. An instance is bad
 * only if it shows a symptom in enough requests, at a much higher rate than its siblings, and the difference is
 * statistically significant.
 *
 * A `BadJudgement` describes such an instance.
 */
export interface BadJudgement {
	readonly state: "bad";
	/**
	 * - `errors`: too many requests failed.
	 * - `unanswered`: too many requests have no response yet. This is a snapshot, which may have been taken in the
	 *   middle of a burst, so callers act on it only if it persists.
	 * - `slow`: the mean response time is too high.
	 */
	readonly reason: "errors" | "unanswered" | "slow";
	/** A phrase to follow the instance's name, such as "failed 5 of 5 requests". */
	readonly text: string;
	/** The same figure for the siblings: "0 of 11". */
	readonly siblingsText: string;
}

/**
 * `good` means that the instance is no worse than its siblings. `unknown` means that there is too little evidence to
 * decide.
 */
export type Judgement = { readonly state: "good" | "unknown" } | BadJudgement;

interface Options {
	/** Set if the siblings had failures before this period. An instance then needs stronger evidence to count as bad. */
	readonly expectsFailures?: boolean;
}

/** An instance needs this many finished requests to count as good. */
const finishedRequestsMin = 5;
/** An instance needs this many failed requests to count as bad because of errors. */
const failedRequestsMin = 5;
/** An instance needs this many unanswered or slow requests to count as bad because of delays. */
const delayedRequestsMin = 8;

/** An instance is bad only if its rate of a symptom exceeds this multiple of its siblings' rate, plus a margin. */
const outlierFactor = 4;
/**
 * The margins for that comparison. `slowMs` applies to mean response times, and the others are fractions of requests.
 */
const margins = { errors: 0.1, unanswered: 0.4, slow: 0.2, slowMs: 250 };
/** Delays are compared only if the siblings' success rate is at most this much below that of the instance. */
const successRateTolerance = 0.05;

/** A difference between an instance and its siblings is significant if its p-value is at most this. */
const pValuesMax = {
	/** Applies to errors on a route whose other instances have none. */
	unexpectedFailures: 2.5e-4,
	/** Applies to unanswered and slow requests. */
	delays: 1e-6,
	/**
	 * Applies to errors on a route that always has some. Such a route is tested continuously, so it needs the strictest
	 * threshold to avoid false positives.
	 */
	expectedFailures: 1e-9,
};

/**
 * Judges each instance of a route by comparing it with the others, so that a page that fails everywhere does not count
 * against any instance. All counts must cover the same period. An instance without counts is `unknown`.
 */
export function judge(instances: readonly (TrafficCounts | undefined)[], options: Options = {}): readonly Judgement[] {
	const validCounts = instances.filter(isValid);
	const healthiestFirst = validCounts.filter(hasTraffic).sort((a, b) => unhealthinessScore(a) - unhealthinessScore(b));
	const healthierHalf = sum(healthiestFirst.slice(0, Math.ceil(healthiestFirst.length / 2)));
	const isLargeGroup = healthiestFirst.length > 3;

	return instances.map((instance) => {
		if (!isValid(instance)) return { state: "unknown" };

		// Several bad instances would mask each other, so in a large group each instance is compared with the healthier
		// half. Choosing the best instances exaggerates random differences, so the strictest threshold applies there.
		const siblings = isLargeGroup
			? healthierHalf
			: sum(healthiestFirst.filter((_, at) => at !== healthiestFirst.indexOf(instance)));
		const judgement = judgeAgainst(instance, siblings, isLargeGroup ? { expectsFailures: true } : options);

		// 4xx responses do not count as errors, but an instance that fails some requests is still better than siblings that
		// return 404 for most of them. So errors count against it only if the siblings succeed at least as often.
		const isBadForErrors = judgement.state === "bad" && judgement.reason === "errors";
		return isBadForErrors && !siblingsSucceedAsOften(siblings, instance, 0) ? { state: "unknown" } : judgement;
	});
}

/**
 * Judges one instance against the summed counts of others, such as those of the previous version. If the others had no
 * traffic, it is never `bad`.
 */
export function judgeAgainst(instance: TrafficCounts, siblings: TrafficCounts, options: Options = {}): Judgement {
	if (!isValid(instance) || !isValid(siblings)) return { state: "unknown" };

	const bad = judgeErrors(instance, siblings, options) ?? judgeDelays(instance, siblings);
	if (bad !== undefined) return bad;

	// A high error rate that is not significant yet does not make the instance bad, but it is not good either.
	const hasHighErrorRate = hasMuchHigherRate(failureProportion(instance), failureProportion(siblings), margins.errors);
	const hasTooFewRequests = finishedRequests(instance) < finishedRequestsMin;
	return { state: hasTooFewRequests || hasHighErrorRate ? "unknown" : "good" };
}

/** Returns false if an instance cannot be `bad`, whatever its siblings do. This is much faster than judging it. */
export function hasSymptoms(counts: TrafficCounts): boolean {
	return (
		failedRequests(counts) >= failedRequestsMin ||
		countRequestsWithoutResponse(counts) >= delayedRequestsMin ||
		meanResponseMs(counts) > margins.slowMs
	);
}

function judgeErrors(instance: TrafficCounts, siblings: TrafficCounts, options: Options): BadJudgement | undefined {
	const ownFailures = failureProportion(instance);
	const siblingFailures = failureProportion(siblings);
	if (ownFailures.hits < failedRequestsMin || !hasMuchHigherRate(ownFailures, siblingFailures, margins.errors))
		return undefined;

	const areFailuresExpected = options.expectsFailures || siblingFailures.hits > 0;
	const pValueMax = areFailuresExpected ? pValuesMax.expectedFailures : pValuesMax.unexpectedFailures;
	if (approximatePValue(ownFailures, siblingFailures) > pValueMax) return undefined;

	const text = `failed ${formatProportion(ownFailures)} requests`;
	return { state: "bad", reason: "errors", text, siblingsText: formatProportion(siblingFailures) };
}

/**
 * Checks for unanswered and slow requests. Error responses are fast, so siblings that fail more often would make a
 * healthy instance look slow. Nothing is compared in that case.
 */
function judgeDelays(instance: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	if (!siblingsSucceedAsOften(siblings, instance, successRateTolerance)) return undefined;
	return judgeUnanswered(instance, siblings) ?? judgeResponseTime(instance, siblings);
}

/** Returns whether the siblings' success rate, plus `tolerance`, is at least that of the instance. */
function siblingsSucceedAsOften(siblings: TrafficCounts, instance: TrafficCounts, tolerance: number): boolean {
	const siblingRate = successRate(siblings) ?? 0;
	// An instance without finished requests may be about to succeed, so assume that half of its requests will.
	const ownRate = successRate(instance) ?? 0.5;
	return siblingRate + tolerance >= ownRate;
}

function judgeUnanswered(instance: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	const ownUnanswered = { hits: countRequestsWithoutResponse(instance), total: instance.Requests };

	// `Waiting` also includes long polls that began before this period. Count those as unanswered requests of the
	// siblings, because they show that waiting is normal on this route. They are not in `Requests`, so cap the count at
	// that total.
	const waiting = Math.max(countRequestsWithoutResponse(siblings), siblings.Waiting);
	const siblingUnanswered = { hits: Math.min(waiting, siblings.Requests), total: siblings.Requests };
	if (!isDelayOutlier(ownUnanswered, siblingUnanswered, margins.unanswered)) return undefined;

	const text = `left ${formatProportion(ownUnanswered)} requests unanswered`;
	return { state: "bad", reason: "unanswered", text, siblingsText: formatProportion(siblingUnanswered) };
}

function judgeResponseTime(instance: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	const [ownMs, siblingsMs] = [meanResponseMs(instance), meanResponseMs(siblings)];
	if (ownMs <= outlierFactor * siblingsMs + margins.slowMs) return undefined;

	// A single long poll can inflate the mean, so also require many slow requests. Their number is not measured, but the
	// total time divided by the longest time is a lower bound on the number of requests that contributed to the total.
	const slowestMs = Math.max(instance.SlowestMs, ownMs);
	const ownSlow = { hits: Math.floor(instance.ResponseMs / slowestMs), total: instance.Responses };
	// The siblings' requests that are still waiting count as slow, because they may take just as long.
	const siblingSlow = {
		hits: Math.floor(siblings.ResponseMs / slowestMs) + siblings.Waiting,
		total: siblings.Responses + siblings.Waiting,
	};
	if (!isDelayOutlier(ownSlow, siblingSlow, margins.slow)) return undefined;

	const text = `had a mean response time of ${Math.round(ownMs)} ms`;
	return { state: "bad", reason: "slow", text, siblingsText: `${Math.round(siblingsMs)} ms` };
}

/**
 * Returns whether an instance has enough delayed requests, and significantly more than its siblings, to count as bad.
 */
function isDelayOutlier(instance: Proportion, siblings: Proportion, margin: number): boolean {
	if (instance.hits < delayedRequestsMin || !hasMuchHigherRate(instance, siblings, margin)) return false;
	return approximatePValue(instance, siblings) <= pValuesMax.delays;
}

function hasMuchHigherRate(instance: Proportion, siblings: Proportion, margin: number): boolean {
	return ratio(instance) > outlierFactor * ratio(siblings) + margin;
}

function failureProportion(counts: TrafficCounts): Proportion {
	return { hits: failedRequests(counts), total: finishedRequests(counts) };
}

/**
 * Returns a score that orders instances from healthy to unhealthy. A mean response time of ten seconds counts as much
 * as failing every request.
 */
function unhealthinessScore(counts: TrafficCounts): number {
	const unansweredRate = ratio({ hits: countRequestsWithoutResponse(counts), total: counts.Requests });
	const unsuccessfulRate = 1 - (successRate(counts) ?? 1);
	return unsuccessfulRate + unansweredRate + meanResponseMs(counts) / 10_000;
}

const ratio = ({ hits, total }: Proportion) => (total === 0 ? 0 : hits / total);
const formatProportion = ({ hits, total }: Proportion) => `${hits} of ${total}`;
const sum = (all: readonly TrafficCounts[]) => all.reduce(addCounts, noCounts);
const hasTraffic = (counts: TrafficCounts) => counts.Requests + finishedRequests(counts) > 0;

const countFields = Object.keys(noCounts) as readonly (keyof TrafficCounts)[];

function isValid(counts: TrafficCounts | undefined): counts is TrafficCounts {
	return counts !== undefined && countFields.every((field) => Number.isFinite(counts[field]) && counts[field] >= 0);
}
