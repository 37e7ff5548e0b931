/** The outcomes of a route's requests between two regular readings. */
export interface Visits {
	readonly startMs: number;
	/** The number of requests that began, some of which may still be waiting for a response. */
	readonly started: number;
	readonly succeeded: number;
	/** The part of `succeeded` that has a 4xx status. */
	readonly clientErrors: number;
	readonly failed: number;
	/** The part of `failed` whose visitors gave up waiting. */
	readonly gaveUp: number;
	/** The part of `gaveUp` that may be long polls with a path for each client. */
	readonly possibleLongPolls: number;
	/** The requests that are still waiting at the end, or whose clients have left. They may be long polls. */
	readonly unanswered: number;
	/**
	 * The parts of `failed` that never reached an instance, because forward auth failed or because no instance became
	 * available in time.
	 */
	readonly forwardAuthFailures: number;
	readonly expiredHolds: number;
	/** Some of the clients whose requests failed, and a sample of their paths. */
	readonly clients: readonly string[];
	readonly paths: readonly string[];
	/** When the first failed request began, as far as the log shows. */
	readonly failingSinceMs: number;
	/** When the last request failed. */
	readonly failedAtMs: number;
}

/** `RecentVisits` keeps as many of the newest periods as it takes to cover this many requests. */
const recentRequests = 20;

/** Remembers the latest requests to a route, no matter how old they are. */
export class RecentVisits {
	/** Newest first. */
	#periods: readonly Visits[] = [];

	add(visits: Visits): void {
		if (requestsIn(visits) === 0) return;

		const kept = [visits];
		let requests = requestsIn(visits);
		for (const period of this.#periods) {
			if (requests >= recentRequests) break;
			kept.push(period);
			requests += requestsIn(period);
		}
		this.#periods = kept;
	}

	/**
	 * Sums the periods that began at or after `sinceMs`. `errors` counts the requests that got an error, and `lost` also
	 * those without a response. `lastMs` is the start of the newest period.
	 */
	since(sinceMs: number): Readonly<Record<"succeeded" | "errors" | "lost" | "lastMs", number>> {
		const periods = this.#periods.filter(({ startMs }) => startMs >= sinceMs);
		const sum = (name: "started" | "succeeded" | "failed" | "gaveUp") =>
			periods.reduce((total, each) => total + each[name], 0);

		const succeeded = sum("succeeded");
		return {
			succeeded,
			errors: sum("failed") - sum("gaveUp"),
			lost: Math.max(sum("failed"), sum("started") - succeeded),
			lastMs: periods[0]?.startMs ?? sinceMs,
		};
	}
}

const requestsIn = ({ started, succeeded, failed }: Visits) => Math.max(started, succeeded + failed);
