/** The outcomes of a route's requests between two regular readings. */
export interface Visits {
	readonly startMs: number;
	/** The requests that have begun, which may still wait for their responses. */
	readonly begun: number;
	readonly succeeded: number;
	/** The part of `succeeded` that has a 4xx status. */
	readonly clientErrors: number;
	readonly failed: number;
	/** The parts of `failed` that no instance has seen. */
	readonly failedLogins: number;
	readonly expiredHolds: number;
	/** When the first failed request began, as far as the log shows it, and when the last one failed. */
	readonly failingSinceMs: number;
	readonly failedMs: number;
}

/** `RecentVisits` keeps the newest periods that have this many requests together. */
const recentRequests = 20;

/** The last requests of a route, however long ago they came. */
export class RecentVisits {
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

	/** Sums the periods that have begun after a time. `lost` includes requests that have got no response so far. */
	since(sinceMs: number): { readonly succeeded: number; readonly lost: number; readonly lastMs: number } {
		const periods = this.#periods.filter(({ startMs }) => startMs >= sinceMs);
		const sum = (name: "begun" | "succeeded" | "failed") => periods.reduce((total, each) => total + each[name], 0);

		const succeeded = sum("succeeded");
		return {
			succeeded,
			lost: Math.max(sum("failed"), sum("begun") - succeeded),
			lastMs: periods[0]?.startMs ?? sinceMs,
		};
	}
}

const requestsIn = ({ begun, succeeded, failed }: Visits) => Math.max(begun, succeeded + failed);
