import type { TrafficCounts } from "../../protocol/api/index.ts";
import {
	countRequestsWithoutResponse,
	countsSince,
	failedRequests,
	finishedRequests,
} from "../../protocol/traffic/index.ts";
import type { TrafficIncrease } from "./server-meter.ts";

/** Instances are judged on at most this much past traffic. */
export const windowMsMax = 120_000;

/** The traffic of a set of instances between an earlier reading and the newest one. */
export interface Window {
	readonly startMs: number;
	readonly traffic: readonly TrafficIncrease[];
}

/**
 * Keeps a few readings of the same instances, with wider gaps between older ones. Each reading starts a window that
 * ends at the newest one. A busy route can then be judged by its last second, and a quiet one by its last minutes.
 */
export class Windows {
	#readings: { readonly atMs: number; readonly totals: readonly TrafficIncrease[] }[] = [];

	add(totals: readonly TrafficIncrease[], nowMs: number): void {
		const recent = this.#readings.filter(({ atMs }) => nowMs - atMs <= windowMsMax);
		this.#readings = [];

		for (const [at, reading] of recent.entries()) {
			// Keep a reading only if dropping it would leave a gap of more than half its age.
			const gapMs = (recent[at + 1]?.atMs ?? nowMs) - (this.#readings.at(-1)?.atMs ?? -Infinity);
			if (gapMs > (nowMs - reading.atMs) / 2) this.#readings.push(reading);
		}
		this.#readings.push({ atMs: nowMs, totals });
	}

	/** Yields the longest window first. */
	*[Symbol.iterator](): Generator<Window> {
		const newest = this.#readings.at(-1)?.totals ?? [];

		for (const { atMs, totals } of this.#readings.slice(0, -1)) {
			const traffic = newest.map(({ counts, pinned, failedConnections }, at) => ({
				counts: countsSince(totals[at]?.counts, counts),
				pinned: pinned - (totals[at]?.pinned ?? 0),
				failedConnections: failedConnections - (totals[at]?.failedConnections ?? 0),
			}));
			yield { startMs: atMs, traffic };
		}
	}
}

/**
 * Returns an instance's counts without the failures and hangs that a few visitors with sticky cookies may have caused.
 * Their requests never reach the siblings, so they would distort a comparison. Each of the `failedClients` still counts
 * once.
 */
export function withoutPinnedVisitors({ counts, pinned }: TrafficIncrease, failedClients: number): TrafficCounts {
	// Assume that each request with a sticky cookie (`pinned`) was one of the symptoms.
	const discount = (symptoms: number) => Math.min(symptoms, Math.max(symptoms - pinned, failedClients));

	const failed = discount(failedRequests(counts));
	const Responses = finishedRequests(counts) - failedRequests(counts) + failed;
	return {
		...counts,
		Requests: Responses + discount(countRequestsWithoutResponse(counts)),
		Responses,
		ServerErrors: failed,
		Broken: 0,
		ResponseMs: Math.max(0, counts.ResponseMs - pinned * counts.SlowestMs),
	};
}
