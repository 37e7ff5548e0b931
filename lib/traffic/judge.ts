import type { TrafficCounts } from "../api/index.ts";
import { chanceOfSplit, type Share } from "./chance.ts";
import {
	addCounts,
	failedRequests,
	finishedRequests,
	meanResponseMs,
	noCounts,
	servedShare,
	unansweredRequests,
} from "./counts.ts";

export interface BadJudgement {
	readonly state: "bad";
	/**
	 * `unanswered` is a snapshot, which may have been taken in the middle of a burst. Callers act on it only if it
	 * persists.
	 */
	readonly reason: "errors" | "unanswered" | "slow";
	/** A phrase to follow the instance's name, such as "failed 5 of 5 requests". */
	readonly text: string;
	/** The same figure for the siblings: "0 of 11". */
	readonly siblingsText: string;
}

/** `good` means no worse than the siblings. `unknown` means that there was too little traffic to tell. */
export type Judgement = { readonly state: "good" | "unknown" } | BadJudgement;

interface Options {
	/** Set if the siblings had failures before this period. An instance then needs more failures to count as bad. */
	readonly expectsFailures?: boolean;
}

const requestsMin = 5;
const failuresMin = 5;
const delaysMin = 8;
/** An instance is bad if its rate of a symptom exceeds this multiple of its siblings' rate, plus a margin. */
const factor = 4;
const margins = { errors: 0.1, unanswered: 0.4, slow: 0.2, slowMs: 250, served: 0.05 };
/**
 * The maximum probability that a difference is due to chance. A route that always has some failures is judged all day
 * long, so it needs the lowest limit.
 */
const chances = { firstFailures: 2.5e-4, delays: 1e-6, usualFailures: 1e-9 };

/**
 * Judges each instance of a route by comparing it with the others, so that a page that fails everywhere does not count
 * against any instance. All counts must cover the same period. An instance without counts is `unknown`.
 */
export function judge(instances: readonly (TrafficCounts | undefined)[], options: Options = {}): readonly Judgement[] {
	const known = instances.filter(isValid);
	const byHealth = known.filter(hasTraffic).sort((a, b) => troubleScore(a) - troubleScore(b));
	// Several bad instances would mask each other, so in a larger group each instance is compared with the healthier
	// half.
	const betterHalf = sum(byHealth.slice(0, Math.ceil(byHealth.length / 2)));

	return instances.map((own) => {
		if (!isValid(own)) return { state: "unknown" };

		const isLarge = byHealth.length > 3;
		const siblings = isLarge ? betterHalf : sum(byHealth.filter((_, at) => at !== byHealth.indexOf(own)));
		const judgement = judgeAgainst(own, siblings, isLarge ? { expectsFailures: true } : options);

		// An instance that fails some requests is still better than siblings that return 404 for most of them.
		const failsSome = judgement.state === "bad" && judgement.reason === "errors";
		return failsSome && !servesAsMany(siblings, own, 0) ? { state: "unknown" } : judgement;
	});
}

/**
 * Judges one instance against the summed counts of others, such as those of the previous version. If the others had no
 * traffic, it is never `bad`.
 */
export function judgeAgainst(own: TrafficCounts, siblings: TrafficCounts, options: Options = {}): Judgement {
	if (!isValid(own) || !isValid(siblings)) return { state: "unknown" };

	const bad = judgeErrors(own, siblings, options) ?? judgeDelays(own, siblings);
	if (bad !== undefined) return bad;

	const isSuspect = exceeds(failures(own), failures(siblings), margins.errors);
	return { state: finishedRequests(own) < requestsMin || isSuspect ? "unknown" : "good" };
}

/** Returns false if an instance cannot be `bad`, whatever its siblings do. This is much faster than judging it. */
export function hasSymptoms(counts: TrafficCounts): boolean {
	return (
		failedRequests(counts) >= failuresMin ||
		unansweredRequests(counts) >= delaysMin ||
		meanResponseMs(counts) > margins.slowMs
	);
}

function judgeErrors(own: TrafficCounts, siblings: TrafficCounts, options: Options): BadJudgement | undefined {
	const [mine, theirs] = [failures(own), failures(siblings)];
	if (mine.hits < failuresMin || !exceeds(mine, theirs, margins.errors)) return undefined;

	const chanceMax = options.expectsFailures || theirs.hits > 0 ? chances.usualFailures : chances.firstFailures;
	if (chanceOfSplit(mine, theirs) > chanceMax) return undefined;

	return { state: "bad", reason: "errors", text: `failed ${describe(mine)} requests`, siblingsText: describe(theirs) };
}

/** Error responses are fast, so response times are compared only with siblings that have a similar success rate. */
function judgeDelays(own: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	if (!servesAsMany(siblings, own, margins.served)) return undefined;
	return judgeUnanswered(own, siblings) ?? judgeTime(own, siblings);
}

/**
 * Returns whether the siblings' success rate is at least that of the instance. An instance with no responses yet may be
 * about to succeed, so its siblings must succeed for most of their requests.
 */
function servesAsMany(siblings: TrafficCounts, own: TrafficCounts, margin: number): boolean {
	return (servedShare(siblings) ?? 0) + margin >= (servedShare(own) ?? 0.5);
}

function judgeUnanswered(own: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	const mine = { hits: unansweredRequests(own), total: own.Requests };
	// Long polls from before this period count in the siblings' total, because they show that waiting is normal on this
	// route.
	const waiting = Math.max(unansweredRequests(siblings), siblings.Waiting);
	const theirs = { hits: Math.min(waiting, siblings.Requests), total: siblings.Requests };
	if (!isDelayed(mine, theirs, margins.unanswered)) return undefined;

	const text = `left ${describe(mine)} requests unanswered`;
	return { state: "bad", reason: "unanswered", text, siblingsText: describe(theirs) };
}

function judgeTime(own: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	const [ownMs, siblingsMs] = [meanResponseMs(own), meanResponseMs(siblings)];
	if (ownMs <= factor * siblingsMs + margins.slowMs) return undefined;

	// A single long poll can inflate the mean. The total time divided by the longest time is a lower bound on the number
	// of requests that contributed to it.
	const slowestMs = Math.max(own.SlowestMs, ownMs);
	const mine = { hits: Math.floor(own.ResponseMs / slowestMs), total: own.Responses };
	const theirs = {
		hits: Math.floor(siblings.ResponseMs / slowestMs) + siblings.Waiting,
		total: siblings.Responses + siblings.Waiting,
	};
	if (!isDelayed(mine, theirs, margins.slow)) return undefined;

	const text = `had a mean response time of ${Math.round(ownMs)} ms`;
	return { state: "bad", reason: "slow", text, siblingsText: `${Math.round(siblingsMs)} ms` };
}

function isDelayed(mine: Share, theirs: Share, margin: number): boolean {
	return mine.hits >= delaysMin && exceeds(mine, theirs, margin) && chanceOfSplit(mine, theirs) <= chances.delays;
}

function exceeds(mine: Share, theirs: Share, margin: number): boolean {
	return ratio(mine) > factor * ratio(theirs) + margin;
}

function failures(counts: TrafficCounts): Share {
	return { hits: failedRequests(counts), total: finishedRequests(counts) };
}

/**
 * Returns a score that orders instances from healthy to unhealthy. A mean response time of ten seconds counts as much
 * as failing every request.
 */
function troubleScore(counts: TrafficCounts): number {
	const unanswered = ratio({ hits: unansweredRequests(counts), total: counts.Requests });
	const unserved = 1 - (servedShare(counts) ?? 1);
	return unserved + unanswered + meanResponseMs(counts) / 10_000;
}

const ratio = ({ hits, total }: Share) => (total === 0 ? 0 : hits / total);
const describe = ({ hits, total }: Share) => `${hits} of ${total}`;
const sum = (all: readonly TrafficCounts[]) => all.reduce(addCounts, noCounts);
const hasTraffic = (counts: TrafficCounts) => counts.Requests + finishedRequests(counts) > 0;

const fields = Object.keys(noCounts) as readonly (keyof TrafficCounts)[];

function isValid(counts: TrafficCounts | undefined): counts is TrafficCounts {
	return counts !== undefined && fields.every((field) => Number.isFinite(counts[field]) && counts[field] >= 0);
}
