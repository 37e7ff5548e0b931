import type { TrafficCounts } from "../../../lib/api/index.ts";
import { backoffMs } from "../../../lib/backoff.ts";
import {
	addCounts,
	type BadJudgement,
	failedRequests,
	hasSymptoms,
	judge,
	judgeAgainst,
	noCounts,
	unansweredRequests,
} from "../../../lib/traffic/index.ts";
import type { Increase } from "./server-meter.ts";
import { type Window, Windows, windowMsMax, withoutPinnedVisitors } from "./windows.ts";

const firstEjectionMs = 15_000;
/** The time doubles up to this limit, and starts again after the instance has worked for as long. */
const ejectionMsMax = 300_000;
/** Requests must pile up for this long, so that a burst or a short pause ejects no instance. */
const backlogMsMin = 400;
/** An instance is watched closely for this long after its readmission, and after its requests began to pile up. */
const closeWatchMs = 3_000;
const closeReadingMs = 100;
/** The siblings of an ejected instance are read this often. */
const siblingsReadingMs = 500;
/** No instance is ejected for this long after the failures have moved to the siblings. */
const restMs = 120_000;

/** An instance that would get requests if it were not ejected. */
export interface Candidate {
	/** Changes when the instance is replaced. */
	readonly id: string;
	readonly total: Increase;
	/** Only with sticky sessions. Returns how many clients have had a failure at this instance since a time. */
	readonly failedClients?: ((sinceMs: number) => number) | undefined;
	readonly inRotation: boolean;
}

interface Ejection {
	readonly text: string;
	readonly untilMs: number;
	/** The share of the route's requests that failed before it; undefined if it had another reason. */
	readonly failedShare: number | undefined;
}

interface Standing {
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
	#standings: readonly Standing[] = [];
	/** The instances that are not ejected, in the order of their counts in the windows. */
	#active: readonly Standing[] = [];
	#windows = new Windows();
	#restsUntilMs = -Infinity;

	/** Takes a reading. Returns the ejected instances by ID, each with its figures. */
	update(candidates: readonly Candidate[], nowMs: number): ReadonlyMap<string, string> {
		const known = new Map(this.#standings.map((standing) => [standing.candidate.id, standing]));
		this.#standings = candidates.map((candidate) => updateStanding(known.get(candidate.id), candidate, nowMs));
		if (!this.#restartWindows(nowMs)) this.#addReading(nowMs);

		const windows = [...this.#windows];
		const outliers = this.#findOutliers(windows, nowMs);
		this.#trackBacklogs(outliers, nowMs);

		this.#readmit(windows, outliers.size > 0, nowMs);
		for (const [standing, outlier] of outliers) this.#eject(standing, outlier, nowMs);
		this.#restartWindows(nowMs);

		return new Map(
			this.#standings.flatMap(({ candidate, ejection }) => (ejection ? [[candidate.id, ejection.text]] : [])),
		);
	}

	/** Returns when the next reading is needed; infinity while nothing is suspicious. */
	nextReadingMs(nowMs: number): number {
		const isRecent = (timeMs: number) => Math.abs(nowMs - timeMs) < closeWatchMs;
		if (this.#active.some((each) => isRecent(each.readmittedMs) || isRecent(each.backlogSinceMs)))
			return nowMs + closeReadingMs;
		return this.#active.length < this.#standings.length ? nowMs + siblingsReadingMs : Infinity;
	}

	/** Instances can be compared only while the same ones share the traffic. Returns whether they have changed. */
	#restartWindows(nowMs: number): boolean {
		const active = this.#standings.filter(({ ejection }) => ejection === undefined);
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

	#findOutliers(windows: readonly Window[], nowMs: number): ReadonlyMap<Standing, Outlier> {
		const outliers = new Map<Standing, Outlier>();
		const options = {
			expectsFailures: this.#active.filter(({ failedMs }) => nowMs - failedMs < windowMsMax).length > 1,
		};

		for (const window of windows) {
			const counts = window.traffic.map((each) => each.counts);
			if (!counts.some(hasSymptoms)) continue;

			for (const [at, judgement] of judge(counts, options).entries()) {
				const [standing, own] = [this.#active[at], window.traffic[at]];
				if (judgement.state !== "bad" || standing === undefined || own === undefined) continue;

				const clients = standing.candidate.failedClients?.(window.startMs);
				const isProven =
					clients === undefined ||
					judgeAgainst(withoutPinnedVisitors(own, clients), sum(counts.toSpliced(at, 1)), options).state === "bad";
				if (isProven) outliers.set(standing, { judgement, window });
			}
		}
		return outliers;
	}

	#trackBacklogs(outliers: ReadonlyMap<Standing, Outlier>, nowMs: number): void {
		const waiting = ({ candidate }: Standing) => candidate.total.counts.Waiting;
		const fewest = Math.min(...this.#active.map(waiting));

		for (const standing of this.#active) {
			const hasBacklog =
				waiting(standing) >= 2 * fewest + 4 || outliers.get(standing)?.judgement.reason === "unanswered";
			standing.backlogSinceMs = hasBacklog ? Math.min(standing.backlogSinceMs, nowMs) : Infinity;
		}
	}

	#readmit(windows: readonly Window[], hasOutliers: boolean, nowMs: number): void {
		for (const standing of this.#standings) {
			const { ejection } = standing;
			if (ejection === undefined) continue;

			const isNeeded = this.#surplus() < 0 || windows.some((window) => allFail(window, nowMs));
			const wasUseless = !isNeeded && !hasOutliers && haveFailuresMoved(ejection, windows[0]);
			if (wasUseless) this.#restsUntilMs = nowMs + restMs;
			if (!isNeeded && !wasUseless && nowMs < ejection.untilMs) continue;

			standing.ejection = undefined;
			standing.readmittedMs = nowMs;
		}
	}

	#eject(standing: Standing, { judgement, window }: Outlier, nowMs: number): void {
		if (this.#surplus() < 2 || nowMs < this.#restsUntilMs) return;
		if (judgement.reason === "unanswered" && nowMs - standing.backlogSinceMs < backlogMsMin) return;

		const isRelapse = nowMs - standing.readmittedMs < ejectionMsMax;
		standing.ejections = isRelapse ? standing.ejections + 1 : 1;
		standing.backlogSinceMs = Infinity;

		const all = routeCounts(window);
		standing.ejection = {
			text: `${judgement.text} (other instances: ${judgement.siblingsText})`,
			untilMs: nowMs + backoffMs({ firstMs: firstEjectionMs, maxMs: ejectionMsMax }, standing.ejections),
			failedShare: judgement.reason === "errors" ? failedRequests(all) / all.Requests : undefined,
		};
	}

	/** Returns by how many the usable instances outnumber the ejected ones. */
	#surplus(): number {
		const ejected = this.#standings.filter(({ ejection }) => ejection !== undefined);
		const usable = this.#standings.filter(({ ejection, candidate }) => ejection === undefined && candidate.inRotation);
		return usable.length - ejected.length;
	}
}

function updateStanding(known: Standing | undefined, candidate: Candidate, nowMs: number): Standing {
	if (known === undefined) {
		const never = { readmittedMs: -Infinity, failedMs: -Infinity, backlogSinceMs: Infinity };
		return { candidate, ejection: undefined, ejections: 1, ...never };
	}

	if (failedRequests(candidate.total.counts) > failedRequests(known.candidate.total.counts)) known.failedMs = nowMs;
	known.candidate = candidate;
	return known;
}

/** Returns whether each instance fails, refuses or ignores most of its requests. */
function allFail({ startMs, traffic }: Window, nowMs: number): boolean {
	const lost = ({ counts, failedConnections }: Increase) =>
		failedRequests(counts) + unansweredRequests(counts) + failedConnections;
	const losesMost = (each: Increase) => lost(each) >= 0.7 * (each.counts.Requests + each.failedConnections);

	const lostInAll = traffic.reduce((total, each) => total + lost(each), 0);
	return nowMs - startMs >= siblingsReadingMs && lostInAll >= 5 && traffic.every(losesMost);
}

/**
 * Returns whether the route fails as often as before the ejection. That happens if a visitor alternates between a working and a
 * broken page in step with the round robin.
 */
function haveFailuresMoved({ failedShare }: Ejection, since: Window | undefined): boolean {
	if (failedShare === undefined || since === undefined) return false;

	const all = routeCounts(since);
	return failedRequests(all) >= 20 && failedRequests(all) / all.Requests >= 0.8 * failedShare;
}

const sum = (all: readonly TrafficCounts[]) => all.reduce(addCounts, noCounts);
const routeCounts = ({ traffic }: Window) => sum(traffic.map(({ counts }) => counts));
