import type { TrafficCounts } from "../../../lib/api/index.ts";
import { failedRequests, finishedRequests } from "../../../lib/traffic/index.ts";
import type { Suspicion } from "./probes/instance-probes.ts";

/** Each regular reading without waiting requests lowers the usual number of waiting requests by this fraction. */
const waitingDecay = 0.15;

/**
 * Looks for reasons to probe an instance in its counts. A hanging instance logs nothing, so only the counts reveal it.
 */
export class CountSuspicions {
	#waiting = 0;
	/** The highest number of waiting requests that has raised a suspicion. Long polls keep it high. */
	#usualWaiting = 0;
	#mostFailed = false;

	/**
	 * Examines the counts between two regular readings. `wasSuspected` is true if log lines have already reported the
	 * failures.
	 */
	take(period: TrafficCounts, wasSuspected: boolean): Suspicion | undefined {
		const suspicions = [this.#checkWaiting(period), this.#checkFailures(period, wasSuspected)];
		return suspicions.includes("new symptom") ? "new symptom" : suspicions.find(Boolean);
	}

	#checkWaiting(period: TrafficCounts): Suspicion | undefined {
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

		// A single failure has already triggered its own probe.
		if (this.#mostFailed && !hadFailed && failed > 1) return "new symptom";
		return failed > 0 && !wasSuspected ? "known symptom" : undefined;
	}
}
