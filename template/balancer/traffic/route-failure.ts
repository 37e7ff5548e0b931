import type { TrafficCounts } from "../../../lib/api/index.ts";
import {
	addCounts,
	failedRequests,
	failsMostRequests,
	finishedRequests,
	noCounts,
	unansweredRequests,
} from "../../../lib/traffic/index.ts";

/** Requests must keep failing for this long, which a restart or a scanner's burst does not. */
const lastsMs = 20_000;
const requestsMin = 10;
/** A failure ends after this time without a failed request, or after this many requests that have mostly succeeded. */
const quietMs = 120_000;
const recoveryRequests = 5;

/** The readings since requests began to fail. */
interface Streak {
	readonly startMs: number;
	lastMs: number;
	/** The length of the periods in which most requests failed. */
	losingMs: number;
	counts: TrafficCounts;
	/** The requests since the last reading in which most failed. */
	since: TrafficCounts;
}

/** Decides whether a route as a whole fails most of its requests. */
export class RouteFailure {
	/** Describes the failure; undefined while the route works. */
	text: string | undefined;
	#streak: Streak | undefined;
	#lastClient: string | undefined;
	/** When a failure last suggested more than one visitor who tries odd paths. */
	#widespreadMs = -Infinity;

	requestFailed(client: string, isFrontPage: boolean, nowMs: number): void {
		if (isFrontPage || client !== (this.#lastClient ?? client)) this.#widespreadMs = nowMs;
		this.#lastClient = client;
	}

	/** Takes the sum of the instances' counts since the previous call. */
	update(period: TrafficCounts, lengthMs: number, nowMs: number): void {
		const isLosing = lostRequests(period) > Math.max(period.Requests, finishedRequests(period)) / 2;
		if (isLosing)
			this.#streak ??= { startMs: nowMs - lengthMs, lastMs: nowMs, losingMs: 0, counts: noCounts, since: noCounts };
		const streak = this.#streak;
		if (streak === undefined) return;

		streak.counts = addCounts(streak.counts, period);
		streak.since = isLosing ? noCounts : addCounts(streak.since, period);
		if (isLosing) {
			streak.lastMs = nowMs;
			streak.losingMs += lengthMs;
		}

		const hasRecovered =
			streak.since.Requests >= recoveryRequests && lostRequests(streak.since) < streak.since.Requests / 3;
		const isMinority = lostRequests(streak.counts) <= streak.counts.Requests / 2;
		if (hasRecovered || isMinority || nowMs - streak.lastMs > quietMs) this.reset();
		// The text keeps its first figures, so that it is logged once.
		else this.text ??= this.#describe(streak);
	}

	reset(): void {
		this.#streak = undefined;
		this.text = undefined;
	}

	#describe({ startMs, lastMs, losingMs, counts }: Streak): string | undefined {
		if (losingMs < lastsMs || lostRequests(counts) < requestsMin) return undefined;
		const period = `within ${Math.round((lastMs - startMs) / 1_000)} s`;

		if (failsMostRequests(counts)) {
			const failed = failedRequests(counts);
			const isScanner = this.#widespreadMs < startMs && failed < 0.9 * finishedRequests(counts);
			return isScanner ? undefined : `most requests fail: ${failed} of ${finishedRequests(counts)} ${period}`;
		}

		// Long polls are unanswered, too, so the wait must be longer than for any response so far.
		const unanswered = unansweredRequests(counts);
		if (unanswered < 0.9 * counts.Requests || lastMs - startMs <= counts.SlowestMs) return undefined;
		return `most requests get no response: ${unanswered} of ${counts.Requests} ${period}`;
	}
}

const lostRequests = (counts: TrafficCounts) => failedRequests(counts) + unansweredRequests(counts);
