import type { TrafficCounts } from "../../../lib/api/index.ts";
import { failedRequests, finishedRequests } from "../../../lib/traffic/index.ts";
import type { Suspicion } from "./probes/instance-probes.ts";

/** Each regular reading without waiting requests lowers their usual number by this share. */
const waitingDecay = 0.15;

/** Finds the reasons for a probe in the counts of one instance. A hanging instance logs nothing, so only they show it. */
export class CountSuspicions {
	#waiting = 0;
	/** The most waiting requests that have raised a suspicion. Long polls keep it up. */
	#usualWaiting = 0;
	#mostFailed = false;

	/** Takes the counts between two regular readings. `wasSuspected` says that log lines have reported their failures. */
	take(period: TrafficCounts, wasSuspected: boolean): Suspicion | undefined {
		const suspicions = [this.#ofWaiting(period), this.#ofFailures(period, wasSuspected)];
		return suspicions.includes("new symptom") ? "new symptom" : suspicions.find(Boolean);
	}

	#ofWaiting(period: TrafficCounts): Suspicion | undefined {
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

	#ofFailures(period: TrafficCounts, wasSuspected: boolean): Suspicion | undefined {
		const [failed, finished] = [failedRequests(period), finishedRequests(period)];
		const hadFailed = this.#mostFailed;
		if (finished > 0) this.#mostFailed = failed > finished / 2;

		// One failure has had its probe already.
		if (this.#mostFailed && !hadFailed && failed > 1) return "new symptom";
		return failed > 0 && !wasSuspected ? "known symptom" : undefined;
	}
}
