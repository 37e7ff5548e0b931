import { backoffMs } from "../../lib/async/backoff.ts";
import type { TrafficCounts } from "../../protocol/api/index.ts";
import {
	addCounts,
	type BadJudgement,
	countRequestsWithoutResponse,
	failedRequests,
	hasSymptoms,
	judge,
	judgeAgainst,
	noCounts,
	successRate,
} from "../../protocol/traffic/index.ts";
import { compareProbes, decideReadmission, type ProbeState } from "./probes/comparison.ts";
import type { TrafficIncrease } from "./server-meter.ts";
import { type Window, Windows, windowMsMax, withoutPinnedVisitors } from "./windows.ts";

// Outlier ejection: an instance that fails or hangs much more than its siblings, the other instances of its route, is
// taken out of rotation for a while. The evidence comes from readings of HAProxy's counters, and from probes. If the
// evidence is weak, the ejection starts as a trial, which is only reported once the siblings have shown that they do
// better.

const firstEjectionMs = 15_000;
/**
 * The ejection time doubles with each ejection, up to this limit. It is reset once the instance has worked for this
 * long.
 */
const ejectionMsMax = 300_000;
/** Requests must pile up for this long, so that a burst or a short pause does not eject an instance. */
const backlogMsMin = 400;
/**
 * For this long after an instance is readmitted, or after its requests begin to pile up, the counters are read every
 * `closeReadingMs`.
 */
const closeWatchMs = 3_000;
const closeReadingMs = 100;
/** How often the counters are read while one of the route's instances is ejected. */
const siblingsReadingMs = 500;
/**
 * If the failures move to the siblings after an ejection, the instance was not their cause. The counters then cause no
 * ejections for this long.
 */
const cooldownMs = 120_000;
/**
 * Failures from fewer clients than this only lead to a trial ejection. One client that alternates between a failing and
 * a working page, in step with the round robin, sends all its failures to the same instance and makes it look broken.
 */
const clientsMin = 3;
/**
 * An instance's served share is the fraction of its requests that get a 2xx or 3xx response. Two such shares count as
 * clearly different if they differ by more than this.
 */
const servedMargin = 0.25;

/** An instance that would get requests if it were not ejected. */
export interface Candidate {
	/** Changes when the instance is replaced. */
	readonly id: string;
	/** Its traffic since the balancer first saw it. */
	readonly total: TrafficIncrease;
	/** Returns how many clients have had a failed request at this instance since `sinceMs`. */
	readonly failedClients: (sinceMs: number) => number;
	/** Whether the route has sticky sessions. */
	readonly isSticky: boolean;
	/** Whether HAProxy would currently choose it for a new request. */
	readonly inRotation: boolean;
	/** Undefined with `ROUTE_PROBE=false`. */
	readonly probes: ProbeState | undefined;
}

interface Ejection {
	/** The evidence, in a form that can follow the word "it". */
	readonly text: string;
	readonly untilMs: number;
	/**
	 * The share of the route's requests that failed before the ejection. It is undefined unless the cause was errors, or
	 * a backlog that few clients may have caused.
	 */
	readonly failedShare: number | undefined;
	/** Whether requests without a response count as failures, because they were the cause. */
	readonly isBacklog: boolean;
	/** The share of its requests that the instance served before the ejection. */
	readonly servedShare: number;
	/** Set until it is clear that the same clients do not also fail on the siblings. A trial ejection is not reported. */
	readonly isTrial: boolean;
}

interface InstanceState {
	candidate: Candidate;
	ejection: Ejection | undefined;
	/** The number of ejections in the current backoff series. */
	ejections: number;
	readmittedAtMs: number;
	failedAtMs: number;
	/** The time since which its requests have been piling up; infinity if they are not. */
	backlogSinceMs: number;
}

interface Outlier {
	readonly judgement: BadJudgement;
	readonly window: Window;
}

/** Decides from a series of readings which instances of one route are ejected. */
export class Ejector {
	#states: readonly InstanceState[] = [];
	/**
	 * The instances that are not ejected, in the order of their counts in the windows. A window contains each instance's
	 * traffic during a recent period.
	 */
	#active: readonly InstanceState[] = [];
	#windows = new Windows();
	#cooldownUntilMs = -Infinity;

	/** Processes a reading. Returns the reason for each ejection by instance ID; the reason is empty during a trial. */
	update(candidates: readonly Candidate[], nowMs: number): ReadonlyMap<string, string> {
		const known = new Map(this.#states.map((state) => [state.candidate.id, state]));
		this.#states = candidates.map((candidate) => updateState(known.get(candidate.id), candidate, nowMs));
		// Restarting the windows adds the reading too.
		const hasRestarted = this.#restartWindows(nowMs);
		if (!hasRestarted) this.#addReading(nowMs);

		const windows = [...this.#windows];
		const outliers = this.#findOutliers(windows, nowMs);
		this.#trackBacklogs(outliers, nowMs);

		const hasOutliers = outliers.size > 0;
		this.#reviewEjections(windows, hasOutliers, nowMs);
		this.#ejectByProbes(windows, nowMs);
		for (const [state, outlier] of outliers) this.#ejectOutlier(state, outlier, nowMs);
		this.#restartWindows(nowMs);

		return new Map(
			this.#states.flatMap(({ candidate, ejection }) =>
				ejection ? [[candidate.id, ejection.isTrial ? "" : ejection.text]] : [],
			),
		);
	}

	/** Returns when the next reading is needed, or infinity if nothing looks suspicious. */
	nextReadingMs(nowMs: number): number {
		const isRecent = (timeMs: number) => Math.abs(nowMs - timeMs) < closeWatchMs;
		if (this.#active.some((each) => isRecent(each.readmittedAtMs) || isRecent(each.backlogSinceMs)))
			return nowMs + closeReadingMs;
		return this.#active.length < this.#states.length ? nowMs + siblingsReadingMs : Infinity;
	}

	/**
	 * Restarts the windows if the set of active instances has changed, and returns whether it has. Instances can only be
	 * compared while the same ones share the traffic.
	 */
	#restartWindows(nowMs: number): boolean {
		const active = this.#states.filter(({ ejection }) => ejection === undefined);
		if (active.length === this.#active.length && active.every((each, at) => each === this.#active[at])) return false;

		this.#active = active;
		this.#windows = new Windows();
		this.#addReading(nowMs);
		return true;
	}

	#addReading(nowMs: number): void {
		const totals = this.#active.map(({ candidate }) => candidate.total);
		this.#windows.add(totals, nowMs);
	}

	#findOutliers(windows: readonly Window[], nowMs: number): ReadonlyMap<InstanceState, Outlier> {
		const outliers = new Map<InstanceState, Outlier>();
		// If several instances have failed recently, some failures are normal for this route, which raises the threshold.
		const recentlyFailed = this.#active.filter(({ failedAtMs }) => nowMs - failedAtMs < windowMsMax);
		const options = { expectsFailures: recentlyFailed.length > 1 };

		for (const window of windows) {
			const counts = window.traffic.map((each) => each.counts);
			if (!counts.some(hasSymptoms)) continue;

			for (const [at, judgement] of judge(counts, options).entries()) {
				const [state, traffic] = [this.#active[at], window.traffic[at]];
				if (judgement.state !== "bad" || state === undefined || traffic === undefined) continue;

				// With sticky sessions, a few visitors can cause all the failures of one instance. So it must still look bad
				// after their requests have been discounted.
				const { isSticky, failedClients } = state.candidate;
				const clients = failedClients(window.startMs);
				const isBad = (own: TrafficCounts) => judgeAgainst(own, sum(counts.toSpliced(at, 1)), options).state === "bad";
				if (isSticky && !isBad(withoutPinnedVisitors(traffic, clients))) continue;

				// A visitor can abort any number of requests on purpose, so the aborts of a few clients are no evidence.
				const mayBeAborts = judgement.reason === "unanswered" && clients < clientsMin;
				if (mayBeAborts && !isBad(withoutAborted(traffic.counts))) continue;

				outliers.set(state, { judgement, window });
			}
		}
		return outliers;
	}

	/** Records since when each instance has had far more requests waiting for a response than its least busy sibling. */
	#trackBacklogs(outliers: ReadonlyMap<InstanceState, Outlier>, nowMs: number): void {
		const waiting = ({ candidate }: InstanceState) => candidate.total.counts.Waiting;
		const fewest = Math.min(...this.#active.map(waiting));

		for (const state of this.#active) {
			const hasBacklog = waiting(state) >= 2 * fewest + 4 || outliers.get(state)?.judgement.reason === "unanswered";
			state.backlogSinceMs = hasBacklog ? Math.min(state.backlogSinceMs, nowMs) : Infinity;
		}
	}

	/** Ends the ejections that have expired or should not continue, and confirms the trials that have passed. */
	#reviewEjections(windows: readonly Window[], hasOutliers: boolean, nowMs: number): void {
		// The windows restart at each ejection, so the longest one covers the time since then, up to `windowMsMax`.
		const sinceEjection = windows[0] && routeCounts(windows[0]);

		for (const state of this.#states) {
			const { ejection, candidate } = state;
			if (ejection === undefined) continue;

			// Failing probes keep the instance out even after its time is up, unless too few instances are left.
			const probeDecision = decideReadmission(candidate.probes, this.#activeProbes());
			const mustStayEjected = probeDecision === "no" && this.#usableMinusEjected() >= 0;

			const isNeeded = probeDecision === "now" || this.#isRouteWorseOff(ejection, windows, sinceEjection, nowMs);
			const wasUseless = !mustStayEjected && !isNeeded && !hasOutliers && haveFailuresMoved(ejection, sinceEjection);
			if (wasUseless) this.#cooldownUntilMs = nowMs + cooldownMs;

			const hasExpired = nowMs >= ejection.untilMs;
			const shouldReadmit = !mustStayEjected && (isNeeded || wasUseless || hasExpired);
			if (shouldReadmit) {
				state.ejection = undefined;
				state.readmittedAtMs = nowMs;
			} else if (ejection.isTrial) {
				const { probes } = candidate;
				const hasWorseProbes = probes?.hasFailedTwice && compareProbes(probes, this.#activeProbes()) !== undefined;
				const isConfirmed = hasWorseProbes || hasPassedTrial(ejection, sinceEjection);
				if (isConfirmed) state.ejection = { ...ejection, isTrial: false };
			}
		}
	}

	/**
	 * Returns whether the route is doing worse without an ejected instance, so that the instance is needed back early.
	 */
	#isRouteWorseOff(
		ejection: Ejection,
		windows: readonly Window[],
		sinceEjection: TrafficCounts | undefined,
		nowMs: number,
	): boolean {
		return (
			this.#usableMinusEjected() < 0 ||
			windows.some((window) => allFail(window, nowMs)) ||
			othersServeFewer(ejection, sinceEjection)
		);
	}

	/** Returns the probe states of the instances that are getting requests. */
	#activeProbes(except?: InstanceState): readonly ProbeState[] {
		return this.#states.flatMap((state) => {
			const { ejection, candidate } = state;
			return state !== except && ejection === undefined && candidate.inRotation ? (candidate.probes ?? []) : [];
		});
	}

	/** Ejects the instances whose probes have failed twice in a row, if a sibling's probe has done better. */
	#ejectByProbes(windows: readonly Window[], nowMs: number): void {
		for (const [at, state] of this.#active.entries()) {
			const { probes } = state.candidate;
			const comparison = probes?.hasFailedTwice ? compareProbes(probes, this.#activeProbes(state)) : undefined;
			if (comparison === undefined) continue;

			// A sibling whose probe only got a 4xx response may be returning 404 for every page. In that case, keep this
			// instance if it serves real requests clearly better than the others.
			const totals = this.#active.map(({ candidate }) => candidate.total);
			const periods = [totals, ...windows.map(({ traffic }) => traffic)];
			if (!comparison.siblingWorks && periods.some((traffic) => servesMoreThanOthers(traffic, at))) continue;

			const evidence = { text: comparison.text, failedShare: undefined, servedShare: 0 };
			this.#eject(state, { ...evidence, isBacklog: false, isTrial: false }, nowMs);
		}
	}

	#ejectOutlier(state: InstanceState, { judgement, window }: Outlier, nowMs: number): void {
		if (state.ejection !== undefined || nowMs < this.#cooldownUntilMs) return;
		if (judgement.reason === "unanswered" && nowMs - state.backlogSinceMs < backlogMsMin) return;
		// Do not eject an instance that the probes would readmit immediately.
		if (decideReadmission(state.candidate.probes, this.#activeProbes(state)) === "now") return;

		const routeTotal = routeCounts(window);
		const instanceCounts = window.traffic[this.#active.indexOf(state)]?.counts ?? noCounts;
		const isBacklog = judgement.reason === "unanswered";
		const isTrial = judgement.reason !== "slow" && state.candidate.failedClients(window.startMs) < clientsMin;
		const failures = isBacklog ? countRequestsWithoutResponse(instanceCounts) : failedRequests(routeTotal);

		const ejection = {
			text: `${judgement.text} (other instances: ${judgement.siblingsText})`,
			failedShare: isTrial || judgement.reason === "errors" ? failures / routeTotal.Requests : undefined,
			servedShare: successRate(instanceCounts) ?? 0,
			isBacklog,
			isTrial,
		};
		this.#eject(state, ejection, nowMs);
	}

	#eject(state: InstanceState, ejection: Omit<Ejection, "untilMs">, nowMs: number): void {
		// An ejection lowers the surplus by two, and at least half of the instances must stay in use.
		if (this.#usableMinusEjected() < 2) return;

		const isRelapse = nowMs - state.readmittedAtMs < ejectionMsMax;
		state.ejections = isRelapse ? state.ejections + 1 : 1;
		state.backlogSinceMs = Infinity;

		const lengthMs = backoffMs({ firstMs: firstEjectionMs, maxMs: ejectionMsMax }, state.ejections);
		state.ejection = { ...ejection, untilMs: nowMs + lengthMs };
	}

	/** Returns the number of usable instances minus the number of ejected ones. */
	#usableMinusEjected(): number {
		const ejected = this.#states.filter(({ ejection }) => ejection !== undefined);
		const usable = this.#states.filter(({ ejection, candidate }) => ejection === undefined && candidate.inRotation);
		return usable.length - ejected.length;
	}
}

function updateState(known: InstanceState | undefined, candidate: Candidate, nowMs: number): InstanceState {
	if (known === undefined) {
		const initialTimes = { readmittedAtMs: -Infinity, failedAtMs: -Infinity, backlogSinceMs: Infinity };
		return { candidate, ejection: undefined, ejections: 1, ...initialTimes };
	}

	if (failedRequests(candidate.total.counts) > failedRequests(known.candidate.total.counts)) known.failedAtMs = nowMs;
	known.candidate = candidate;
	return known;
}

/**
 * Returns whether every instance loses at least 70% of its requests to errors, refused connections or missing
 * responses. A very short window, or one with fewer than five lost requests, is not enough evidence.
 */
function allFail({ startMs, traffic }: Window, nowMs: number): boolean {
	const lost = ({ counts, failedConnections }: TrafficIncrease) =>
		failedRequests(counts) + countRequestsWithoutResponse(counts) + failedConnections;
	const losesMost = (each: TrafficIncrease) => lost(each) >= 0.7 * (each.counts.Requests + each.failedConnections);

	const totalLost = traffic.reduce((total, each) => total + lost(each), 0);
	return nowMs - startMs >= siblingsReadingMs && totalLost >= 5 && traffic.every(losesMost);
}

/** Returns whether the instance at index `at` serves a clearly larger share of its requests than the others do. */
function servesMoreThanOthers(traffic: readonly TrafficIncrease[], at: number): boolean {
	const counts = traffic.map((each) => each.counts);
	// The defaults make the result false if either side has no finished requests.
	const ownShare = successRate(counts[at] ?? noCounts) ?? 0;
	const othersShare = successRate(sum(counts.toSpliced(at, 1))) ?? 1;

	return ownShare > othersShare + servedMargin;
}

/** Returns whether the remaining instances serve a clearly smaller share of their requests than the ejected one did. */
function othersServeFewer(ejection: Ejection, sinceEjection: TrafficCounts = noCounts): boolean {
	return sinceEjection.Responses >= 20 && (successRate(sinceEjection) ?? 1) < ejection.servedShare - servedMargin;
}

/**
 * Returns whether the route fails about as often as before the ejection, which means that the instance was not the
 * cause.
 */
function haveFailuresMoved(ejection: Ejection, sinceEjection: TrafficCounts = noCounts): boolean {
	const { failedShare, isBacklog, isTrial } = ejection;
	if (failedShare === undefined) return false;

	// A trial rests on weak evidence, so it takes less to end it.
	const [failuresMin, shareMin] = isTrial ? [3, 0.5 * failedShare] : [20, 0.8 * failedShare];
	const failures = failedRequests(sinceEjection) + (isBacklog ? countAborted(sinceEjection) : 0);
	return failures >= failuresMin && failures / sinceEjection.Requests >= shareMin;
}

/**
 * Returns whether the siblings have handled enough requests to expect five failures at the previous rate, and have had
 * less than half of the expected number.
 */
function hasPassedTrial({ failedShare = 1, isBacklog }: Ejection, sinceEjection: TrafficCounts = noCounts): boolean {
	const expected = failedShare * sinceEjection.Responses;
	const failures = failedRequests(sinceEjection) + (isBacklog ? countRequestsWithoutResponse(sinceEjection) : 0);
	return expected >= 5 && failures < expected / 2;
}

/** Returns the number of requests whose clients left before the response. */
const countAborted = (counts: TrafficCounts) => Math.max(0, countRequestsWithoutResponse(counts) - counts.Waiting);
const withoutAborted = (counts: TrafficCounts) => ({ ...counts, Requests: counts.Requests - countAborted(counts) });

const sum = (counts: readonly TrafficCounts[]) => counts.reduce(addCounts, noCounts);
const routeCounts = ({ traffic }: Window) => sum(traffic.map(({ counts }) => counts));
