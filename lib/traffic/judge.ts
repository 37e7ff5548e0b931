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
	/** `unanswered` describes one moment, which may be the middle of a burst. Callers act on it only if it lasts. */
	readonly reason: "errors" | "unanswered" | "slow";
	/** Follows the instance's name: "failed 5 of 5 requests". */
	readonly text: string;
	/** The same figure for the siblings: "0 of 11". */
	readonly siblingsText: string;
}

/** `good` means no worse than the siblings, and `unknown` that there was too little traffic. */
export type Judgement = { readonly state: "good" | "unknown" } | BadJudgement;

interface Options {
	/** Set if the siblings had failures before the period. An instance then needs more failures to be bad. */
	readonly expectsFailures?: boolean;
}

const requestsMin = 5;
const failuresMin = 5;
const delaysMin = 8;
/** A bad instance has this many times its siblings' share of a symptom, plus a margin. */
const factor = 4;
const margins = { errors: 0.1, unanswered: 0.4, slow: 0.2, slowMs: 250, served: 0.05 };
/** How rarely chance may explain a difference. A route that always has some failures is judged all day, and needs the lowest limit. */
const chances = { firstFailures: 2.5e-4, delays: 1e-6, usualFailures: 1e-9 };

/**
 * Judges each instance of a route by comparing it with the others, so that a page that fails everywhere counts against none.
 * All counts must cover the same period. Missing counts give `unknown`.
 */
export function judge(instances: readonly (TrafficCounts | undefined)[], options: Options = {}): readonly Judgement[] {
	const known = instances.filter(isValid);
	const byHealth = known.filter(hasTraffic).sort((a, b) => troubleShare(a) - troubleShare(b));
	// Several bad instances would hide each other, so a larger group is compared with its better half.
	const betterHalf = sum(byHealth.slice(0, Math.ceil(byHealth.length / 2)));

	return instances.map((own) => {
		if (!isValid(own)) return { state: "unknown" };

		const isLarge = byHealth.length > 3;
		const siblings = isLarge ? betterHalf : sum(byHealth.filter((_, at) => at !== byHealth.indexOf(own)));
		const judgement = judgeAgainst(own, siblings, isLarge ? { expectsFailures: true } : options);

		// An instance that fails some requests is still better than siblings that return 404 for most.
		const failsSome = judgement.state === "bad" && judgement.reason === "errors";
		return failsSome && !servesAsMany(siblings, own, 0) ? { state: "unknown" } : judgement;
	});
}

/** Judges one instance against the sum of others, such as the previous version. Without their traffic, it is never `bad`. */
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

/** Returns whether most requests have failed. It needs no siblings, so it also judges a whole route or its only instance. */
export function failsMostRequests(counts: TrafficCounts): boolean {
	const { hits, total } = failures(counts);
	return hits >= failuresMin && hits > total / 2;
}

function judgeErrors(own: TrafficCounts, siblings: TrafficCounts, options: Options): BadJudgement | undefined {
	const [mine, theirs] = [failures(own), failures(siblings)];
	if (mine.hits < failuresMin || !exceeds(mine, theirs, margins.errors)) return undefined;

	const chanceMax = options.expectsFailures || theirs.hits > 0 ? chances.usualFailures : chances.firstFailures;
	if (chanceOfSplit(mine, theirs) > chanceMax) return undefined;

	return { state: "bad", reason: "errors", text: `failed ${describe(mine)} requests`, siblingsText: describe(theirs) };
}

/** Errors are fast, so times are compared only with siblings that serve as many pages. */
function judgeDelays(own: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	if (!servesAsMany(siblings, own, margins.served)) return undefined;
	return judgeUnanswered(own, siblings) ?? judgeTime(own, siblings);
}

/** An instance without any response may be about to serve its pages, so its siblings must serve most of theirs. */
function servesAsMany(siblings: TrafficCounts, own: TrafficCounts, margin: number): boolean {
	return (servedShare(siblings) ?? 0) + margin >= (servedShare(own) ?? 0.5);
}

function judgeUnanswered(own: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	const mine = { hits: unansweredRequests(own), total: own.Requests };
	// Long polls from before the period count for the siblings, because they show that waiting is normal on this route.
	const waiting = Math.max(unansweredRequests(siblings), siblings.Waiting);
	const theirs = { hits: Math.min(waiting, siblings.Requests), total: siblings.Requests };
	if (!isDelayed(mine, theirs, margins.unanswered)) return undefined;

	const text = `left ${describe(mine)} requests unanswered`;
	return { state: "bad", reason: "unanswered", text, siblingsText: describe(theirs) };
}

function judgeTime(own: TrafficCounts, siblings: TrafficCounts): BadJudgement | undefined {
	const [ownMs, siblingsMs] = [meanResponseMs(own), meanResponseMs(siblings)];
	if (ownMs <= factor * siblingsMs + margins.slowMs) return undefined;

	// One long poll can raise a mean. The sum of the times, divided by the longest one, says how many requests it took at least.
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

/** Orders instances from healthy to unhealthy. A mean response time of ten seconds weighs like failing every request. */
function troubleShare(counts: TrafficCounts): number {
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
