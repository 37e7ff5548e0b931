import type { TrafficCounts } from "../../protocol/api/index.ts";
import {
	countRequestsWithoutResponse,
	departureSeconds,
	finishedRequests,
	meanResponseMs,
	waitLimitMs,
	waitLimitMsMax,
	waitLimitMsMin,
} from "../../protocol/traffic/index.ts";
import type { UsualTraffic } from "./readings.ts";

/** A version fails if this many requests are overdue, and this share of all, beyond those that usually are. */
const overdueMin = 3;
const overdueShareMin = 0.1;
/** A backlog below this size may be the first tabs or exports of the day, so it gets the longest limit. */
const largeBacklog = 10;

interface Sample {
	readonly watchedMs: number;
	/** By how many the unanswered requests exceed the number that fails a version. */
	readonly excess: number;
	/** An upper bound on the total time that the cancelled requests have waited so far. */
	readonly cancelledMs: number;
}

const sum = (counts: readonly number[]) => counts.reduce((total, count) => total + count, 0);

/**
 * Finds requests that have waited past the limit. HAProxy logs how long a client has waited once it leaves, but only
 * counts those that still wait. They are overdue if their number stays high for as long as the limit, and neither
 * responses nor cancellations explain that.
 */
export class OverdueRequests {
	/** How long a backlog must last. Its requests may be as slow as any before the deployment. */
	readonly #usualLimitMs: number;
	#isBacklogSmall = false;
	/** Clients that leave sooner have cancelled. */
	readonly #patienceSeconds: number;
	/** Whether requests are waiting that may yet become overdue. */
	isUndecided = false;
	isOverdue = false;
	readonly #usual: UsualTraffic;
	/** The samples since too many requests have been unanswered, as far back as the limit. */
	#backlog: Sample[] = [];
	#leftWhileHeld = 0;

	constructor(usual: UsualTraffic) {
		this.#usual = usual;
		const patienceMs = usual.Responses === 0 ? waitLimitMsMax : waitLimitMs(usual);
		this.#patienceSeconds = departureSeconds(patienceMs);

		// The slowest response may be an outlier, so it has a cap.
		const capMs = Math.max(waitLimitMsMax, 4 * meanResponseMs(usual));
		this.#usualLimitMs = Math.max(patienceMs, Math.min(2 * usual.SlowestMs, capMs));
	}

	get limitMs(): number {
		return Math.max(this.#usualLimitMs, this.#isBacklogSmall ? waitLimitMsMax : 0);
	}

	/** Takes the totals since the switch, and returns a description if too many requests are overdue. */
	update(counts: TrafficCounts, departures: readonly number[], watchedMs: number): string | undefined {
		const limitSeconds = this.#patienceSeconds;
		const cancelled = departures.slice(0, limitSeconds);
		const cancelledMs = sum(cancelled.map((count, seconds) => count * 1_000 * (seconds + 0.5)));

		// A client that leaves this early has spent its wait in the hold, and not at the new version.
		const gaveUp = sum(departures.slice(limitSeconds));
		if (departureSeconds(watchedMs) < limitSeconds) this.#leftWhileHeld = gaveUp;

		const waiting = Math.max(0, Math.min(countRequestsWithoutResponse(counts) - sum(departures), counts.Open));
		const unanswered = waiting + gaveUp - this.#leftWhileHeld;
		const needed = Math.max(overdueMin, overdueShareMin * counts.Requests);
		const { longPolls, inProgress } = this.#expected(counts, watchedMs);
		const excess = unanswered - 2 * Math.max(longPolls, inProgress) - needed;
		this.#isBacklogSmall = excess >= 0 && unanswered < largeBacklog;

		const isAboveUsual = unanswered - Math.max(longPolls, 2 * inProgress) >= needed;
		this.isUndecided = isAboveUsual || (waiting > 0 && finishedRequests(counts) === 0);
		this.isOverdue = this.#hasLasted({ watchedMs, excess, cancelledMs });
		if (!this.isOverdue) return undefined;

		return `left ${unanswered} of ${counts.Requests} requests unanswered, some for over ${limitSeconds} s`;
	}

	/** Lets the wait of the unanswered requests begin again. */
	restart(): void {
		this.#backlog = [];
		this.isOverdue = false;
	}

	/** Returns how many requests a good version would have left unanswered by now. */
	#expected(counts: TrafficCounts, watchedMs: number) {
		const { Waiting, departureShares = [] } = this.#usual;
		const endedLongPolls = counts.Requests * sum(departureShares.slice(this.#patienceSeconds));

		// Requests are in progress for as long as this version takes to respond, which is long while it works off the
		// held ones. The cap keeps a few answered long polls from excusing all other requests.
		const busyMs = Math.max(counts.ResponseMs, counts.Requests * Math.min(meanResponseMs(counts), waitLimitMsMin));
		return { longPolls: Math.max(Waiting, endedLongPolls), inProgress: busyMs / Math.max(1, watchedMs) };
	}

	/** Records a sample, and returns whether the backlog is older than the limit. */
	#hasLasted(sample: Sample): boolean {
		if (sample.excess < 0) this.#backlog = [];
		else this.#backlog.push(sample);

		const position = this.#backlog.findLastIndex(({ watchedMs }) => sample.watchedMs - watchedMs >= this.limitMs);
		const first = this.#backlog[position];
		if (first === undefined) return false;
		this.#backlog.splice(0, position);

		// As many as were waiting before the deployment are already allowed for.
		const cancelledAtOnce = (sample.cancelledMs - first.cancelledMs) / (sample.watchedMs - first.watchedMs);
		return this.#backlog.every(({ excess }) => excess >= cancelledAtOnce - this.#usual.Waiting);
	}
}
