import type { TrafficCounts } from "../../../lib/api/index.ts";
import { backoffMs } from "../../../lib/async/backoff.ts";
import {
	addCounts,
	type BadJudgement,
	failedRequests,
	hasSymptoms,
	judge,
	judgeAgainst,
	noCounts,
	servedShare,
	unansweredRequests,
} from "../../../lib/traffic/index.ts";
import { compareProbes, decideReadmission, type ProbeState } from "./probes/comparison.ts";
import type { Increase } from "./server-meter.ts";
import { type Window, Windows, windowMsMax, withoutPinnedVisitors } from "./windows.ts";

const firstEjectionMs = 15_000;
/** The ejection time doubles up to this limit, and is reset once the instance has worked for this long. */
const ejectionMsMax = 300_000;
/** Requests must pile up for this long, so that a burst or a short pause does not eject an instance. */
const backlogMsMin = 400;
/** An instance is watched closely for this long after it is readmitted, and after its requests begin to pile up. */
const closeWatchMs = 3_000;
const closeReadingMs = 100;
/** How often the counters are read while one of the route's instances is ejected. */
const siblingsReadingMs = 500;
/** If the failures move to the siblings after an ejection, no instance is ejected for this long. */
const cooldownMs = 120_000;
/**
 * Failures from fewer clients than this only lead to a trial ejection. A few clients could aim all their failures at
 * one instance by alternating between a failing and a working page in step with the round robin.
 */
const clientsMin = 3;
/** Two shares of served requests count as clearly different if they differ by more than this. */
const servedMargin = 0.25;

/** An instance that would get requests if it were not ejected. */
export interface Candidate {
	/** Changes when the instance is replaced. */
	readonly id: string;
	readonly total: Increase;
	/** Returns how many clients have had a failed request at this instance since `sinceMs`. */
	readonly failedClients: (sinceMs: number) => number;
	readonly isSticky: boolean;
	readonly inRotation: boolean;
	/** Undefined with `ROUTE_PROBE=false`. */
	readonly probes: ProbeState | undefined;
}

interface Ejection {
	readonly text: string;
	readonly untilMs: number;
	/** The share of the route's requests that failed before the ejection; undefined if it was not caused by errors. */
	readonly failedShare: number | undefined;
	/** The share of its requests that the instance served before the ejection. */
	readonly servedShare: number;
	/** Set until it is clear that the same clients do not also fail on the siblings. A trial ejection is not reported. */
	readonly isTrial: boolean;
}

interface InstanceState {
	candidate: Candidate;
	ejection: Ejection | undefined;
	ejections: number;
	readmittedMs: number;
	failedMs: number;
	backlogSinceMs: number;
}

interface Outlier {
	readonly judgement: BadJudgement;
	readonly window: Window;
}

/** Decides from a series of readings which instances of one route are ejected. */
export class Ejector {
	#states: readonly InstanceState[] = [];
	/** The instances that are not ejected, in the order of their counts in the windows. */
	#active: readonly InstanceState[] = [];
	#windows = new Windows();
	#cooldownUntilMs = -Infinity;

	/** Processes a reading. Returns the reason for each ejection by instance ID; the reason is empty during a trial. */
	update(candidates: readonly Candidate[], nowMs: number): ReadonlyMap<string, string> {
		const known = new Map(this.#states.map((state) => [state.candidate.id, state]));
		this.#states = candidates.map((candidate) => updateState(known.get(candidate.id), candidate, nowMs));
		if (!this.#restartWindows(nowMs)) this.#addReading(nowMs);

		const windows = [...this.#windows];
		const outliers = this.#findOutliers(windows, nowMs);
		this.#trackBacklogs(outliers, nowMs);

		this.#readmit(windows, outliers.size > 0, nowMs);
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
		if (this.#active.some((each) => isRecent(each.readmittedMs) || isRecent(each.backlogSinceMs)))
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
		const options = {
			expectsFailures: this.#active.filter(({ failedMs }) => nowMs - failedMs < windowMsMax).length > 1,
		};

		for (const window of windows) {
			const counts = window.traffic.map((each) => each.counts);
			if (!counts.some(hasSymptoms)) continue;

			for (const [at, judgement] of judge(counts, options).entries()) {
				const [state, own] = [this.#active[at], window.traffic[at]];
				if (judgement.state !== "bad" || state === undefined || own === undefined) continue;

				const { isSticky, failedClients } = state.candidate;
				const isProven =
					!isSticky ||
					judgeAgainst(withoutPinnedVisitors(own, failedClients(window.startMs)), sum(counts.toSpliced(at, 1)), options)
						.state === "bad";
				if (isProven) outliers.set(state, { judgement, window });
			}
		}
		return outliers;
	}

	#trackBacklogs(outliers: ReadonlyMap<InstanceState, Outlier>, nowMs: number): void {
		const waiting = ({ candidate }: InstanceState) => candidate.total.counts.Waiting;
		const fewest = Math.min(...this.#active.map(waiting));

		for (const state of this.#active) {
			const hasBacklog = waiting(state) >= 2 * fewest + 4 || outliers.get(state)?.judgement.reason === "unanswered";
			state.backlogSinceMs = hasBacklog ? Math.min(state.backlogSinceMs, nowMs) : Infinity;
		}
	}

	#readmit(windows: readonly Window[], hasOutliers: boolean, nowMs: number): void {
		const sinceEjection = windows[0] && routeCounts(windows[0]);

		for (const state of this.#states) {
			const { ejection, candidate } = state;
			if (ejection === undefined) continue;

			const probeDecision = decideReadmission(candidate.probes, this.#activeProbes());
			const isHeld = probeDecision === "no" && this.#surplus() >= 0;
			const isNeeded =
				probeDecision === "now" ||
				this.#surplus() < 0 ||
				windows.some((window) => allFail(window, nowMs)) ||
				othersServeFewer(ejection, sinceEjection);

			const wasUseless = !isHeld && !isNeeded && !hasOutliers && haveFailuresMoved(ejection, sinceEjection);
			if (wasUseless) this.#cooldownUntilMs = nowMs + cooldownMs;

			if (!isHeld && (isNeeded || wasUseless || nowMs >= ejection.untilMs)) {
				state.ejection = undefined;
				state.readmittedMs = nowMs;
			} else if (ejection.isTrial && (candidate.probes?.hasFailedTwice || hasPassedTrial(ejection, sinceEjection))) {
				state.ejection = { ...ejection, isTrial: false };
			}
		}
	}

	#activeProbes(except?: InstanceState): readonly ProbeState[] {
		return this.#states.flatMap((state) => {
			const { ejection, candidate } = state;
			return state !== except && ejection === undefined && candidate.inRotation ? (candidate.probes ?? []) : [];
		});
	}

	#ejectByProbes(windows: readonly Window[], nowMs: number): void {
		for (const [at, state] of this.#active.entries()) {
			const { probes } = state.candidate;
			const comparison = probes?.hasFailedTwice ? compareProbes(probes, this.#activeProbes(state)) : undefined;
			if (comparison === undefined) continue;

			// A sibling that merely responds may be returning 404 for every page. In that case, keep this instance if it
			// serves real requests clearly better than the others.
			const totals = this.#active.map(({ candidate }) => candidate.total);
			const periods = [totals, ...windows.map(({ traffic }) => traffic)];
			if (!comparison.siblingWorks && periods.some((traffic) => servesMoreThanOthers(traffic, at))) continue;

			this.#eject(state, { text: comparison.text, failedShare: undefined, servedShare: 0, isTrial: false }, nowMs);
		}
	}

	#ejectOutlier(state: InstanceState, { judgement, window }: Outlier, nowMs: number): void {
		if (state.ejection !== undefined || nowMs < this.#cooldownUntilMs) return;
		if (judgement.reason === "unanswered" && nowMs - state.backlogSinceMs < backlogMsMin) return;
		if (decideReadmission(state.candidate.probes, this.#activeProbes(state)) === "now") return;

		const all = routeCounts(window);
		const own = window.traffic[this.#active.indexOf(state)]?.counts ?? noCounts;
		const hasErrors = judgement.reason === "errors";

		const ejection = {
			text: `${judgement.text} (other instances: ${judgement.siblingsText})`,
			failedShare: hasErrors ? failedRequests(all) / all.Requests : undefined,
			servedShare: servedShare(own) ?? 0,
			isTrial: hasErrors && state.candidate.failedClients(window.startMs) < clientsMin,
		};
		this.#eject(state, ejection, nowMs);
	}

	#eject(state: InstanceState, ejection: Omit<Ejection, "untilMs">, nowMs: number): void {
		if (this.#surplus() < 2) return;

		const isRelapse = nowMs - state.readmittedMs < ejectionMsMax;
		state.ejections = isRelapse ? state.ejections + 1 : 1;
		state.backlogSinceMs = Infinity;

		const lengthMs = backoffMs({ firstMs: firstEjectionMs, maxMs: ejectionMsMax }, state.ejections);
		state.ejection = { ...ejection, untilMs: nowMs + lengthMs };
	}

	/** Returns the number of usable instances minus the number of ejected ones. */
	#surplus(): number {
		const ejected = this.#states.filter(({ ejection }) => ejection !== undefined);
		const usable = this.#states.filter(({ ejection, candidate }) => ejection === undefined && candidate.inRotation);
		return usable.length - ejected.length;
	}
}

function updateState(known: InstanceState | undefined, candidate: Candidate, nowMs: number): InstanceState {
	if (known === undefined) {
		const never = { readmittedMs: -Infinity, failedMs: -Infinity, backlogSinceMs: Infinity };
		return { candidate, ejection: undefined, ejections: 1, ...never };
	}

	if (failedRequests(candidate.total.counts) > failedRequests(known.candidate.total.counts)) known.failedMs = nowMs;
	known.candidate = candidate;
	return known;
}

/** Returns whether every instance fails, refuses or ignores most of its requests. */
function allFail({ startMs, traffic }: Window, nowMs: number): boolean {
	const lost = ({ counts, failedConnections }: Increase) =>
		failedRequests(counts) + unansweredRequests(counts) + failedConnections;
	const losesMost = (each: Increase) => lost(each) >= 0.7 * (each.counts.Requests + each.failedConnections);

	const totalLost = traffic.reduce((total, each) => total + lost(each), 0);
	return nowMs - startMs >= siblingsReadingMs && totalLost >= 5 && traffic.every(losesMost);
}

/** Returns whether the instance at index `at` serves a clearly larger share of its requests than the others do. */
function servesMoreThanOthers(traffic: readonly Increase[], at: number): boolean {
	const counts = traffic.map((each) => each.counts);
	const [own = 0, others = 1] = [counts[at] ?? noCounts, sum(counts.toSpliced(at, 1))].map(servedShare);

	return own > others + servedMargin;
}

/** Returns whether the remaining instances serve a clearly smaller share of their requests than the ejected one did. */
function othersServeFewer(ejection: Ejection, sinceEjection: TrafficCounts = noCounts): boolean {
	return sinceEjection.Responses >= 20 && (servedShare(sinceEjection) ?? 1) < ejection.servedShare - servedMargin;
}

/**
 * Returns whether the route fails about as often as before the ejection, which means that the instance was not the
 * cause.
 */
function haveFailuresMoved({ failedShare, isTrial }: Ejection, sinceEjection: TrafficCounts = noCounts): boolean {
	if (failedShare === undefined) return false;

	const [failuresMin, shareMin] = isTrial ? [3, 0.5 * failedShare] : [20, 0.8 * failedShare];
	return (
		failedRequests(sinceEjection) >= failuresMin && failedRequests(sinceEjection) / sinceEjection.Requests >= shareMin
	);
}

/**
 * Returns whether the siblings have handled enough requests to expect five failures at the previous rate, and have had
 * less than half of the expected number.
 */
function hasPassedTrial({ failedShare = 1 }: Ejection, sinceEjection: TrafficCounts = noCounts): boolean {
	const expected = failedShare * sinceEjection.Responses;
	return expected >= 5 && failedRequests(sinceEjection) < expected / 2;
}

const sum = (all: readonly TrafficCounts[]) => all.reduce(addCounts, noCounts);
const routeCounts = ({ traffic }: Window) => sum(traffic.map(({ counts }) => counts));
