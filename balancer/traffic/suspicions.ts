import type { TrafficCounts } from "../../protocol/api/index.ts";
import { failedRequests, finishedRequests } from "../../protocol/traffic/index.ts";
import type { Suspicion } from "./probes/instance-probes.ts";

/** Each regular reading without waiting requests lowers the usual number of waiting requests by this fraction. */
const waitingDecay = 0.15;

/**
 * Examines an instance's counts for reasons to probe it. A hanging instance causes no log lines, so only the counts
 * reveal it.
 */
export class CountSuspicions {
	/** The number of requests that were waiting for a response at the previous reading. */
	#waiting = 0;
	/**
	 * The highest number of waiting requests that has raised a suspicion. Long polls keep it high, so that they do not
	 * count as a new symptom each time.
	 */
	#usualWaiting = 0;
	/** Whether most requests failed in the last period that had any. */
	#mostFailed = false;

	/**
	 * Examines the counts between two regular readings, and returns how urgently the instance should be probed, if at
	 * all. `wasSuspected` is true if log lines have already reported the failures.
	 */
	examine(period: TrafficCounts, wasSuspected: boolean): Suspicion | undefined {
		const suspicions = [this.#checkWaiting(period), this.#checkFailures(period, wasSuspected)];
		return suspicions.includes("new symptom") ? "new symptom" : suspicions.find(Boolean);
	}

	#checkWaiting(period: TrafficCounts): Suspicion | undefined {
		// If fewer requests have finished than were waiting at the start of the period, at least one is still waiting.
		const hasWaitedAllPeriod = period.Waiting > 0 && this.#waiting > finishedRequests(period);
		const isUnusual = period.Waiting > this.#usualWaiting;
		this.#waiting = period.Waiting;

		if (!hasWaitedAllPeriod) {
			if (period.Waiting === 0) this.#usualWaiting = Math.floor(this.#usualWaiting * (1 - waitingDecay));
			return undefined;
		}

		this.#usualWaiting = Math.max(this.#usualWaiting, period.Waiting);
		return isUnusual ? "new symptom" : "known symptom";
	}

	#checkFailures(period: TrafficCounts, wasSuspected: boolean): Suspicion | undefined {
		const [failed, finished] = [failedRequests(period), finishedRequests(period)];
		const hadFailed = this.#mostFailed;
		if (finished > 0) this.#mostFailed = failed > finished / 2;

		// It is a new symptom if most requests have begun to fail. A single failure does not count, because its log line
		// has already triggered a probe.
		if (this.#mostFailed && !hadFailed && failed > 1) return "new symptom";
		return failed > 0 && !wasSuspected ? "known symptom" : undefined;
	}
}
