import { type Activity, afterAbout, type Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import { type ClusterStatus, problemCodes } from "../../protocol/api/index.ts";
import { isSettled } from "../../status/conclusions.ts";
import type { AgentMetricName } from "../metrics/index.ts";

const intervalMs = 5_000;
/**
 * The pause after computing the status is this many times as long as the computation took, which limits the CPU time
 * spent on it in a large datacenter.
 */
const pauseFactor = 20;
const intervalMsMax = 30_000;
/** The fastest of this many computations determines the pause. */
const recentCount = 3;

interface Dependencies {
	/**
	 * Computes the status with full permissions. Returns undefined if another server is the leader, because that server
	 * then exports the metrics.
	 */
	readonly computeStatus: () => Promise<ClusterStatus | undefined>;
	/** Returns whether the status is needed regularly even while it shows no problem. */
	readonly hasWork: () => boolean;
	readonly metrics: Metrics<AgentMetricName>;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly logger: Logger;
}

/**
 * Periodically computes the cluster's status, and exports its problem counts as metrics. Returns a function that stops
 * the updates.
 */
export function countProblems({ computeStatus, hasWork, metrics, clock, activity, logger }: Dependencies): () => void {
	let latest: ClusterStatus | undefined;
	let isStopped = false;
	let recentMs: readonly number[] = [];

	// A gauge that returns NaN is omitted. Omit the codes that have no problems, because they would add a hundred series
	// to each scrape.
	for (const code of problemCodes) metrics.gauge("problems", () => latest?.Counts[code] ?? Number.NaN, { code });
	metrics.gauge("verdict.ok", () => (latest === undefined ? Number.NaN : Number(latest.Status === "ok")));

	async function refresh(): Promise<void> {
		const startMs = clock.monotonicMs();
		try {
			latest = await computeStatus();
		} catch (error) {
			latest = undefined;
			logger.error("failed to compute the status, so its metrics are missing", { error: errorMessage(error) });
		}

		const elapsedMs = clock.monotonicMs() - startMs;
		// One slow computation may only have waited for a busy machine, and a long pause would then hide an outage.
		recentMs = [...recentMs, elapsedMs].slice(-recentCount);
		const pauseMs = Math.min(Math.max(intervalMs, pauseFactor * Math.min(...recentMs)), intervalMsMax);
		if (isStopped) return;

		const maySleep = latest !== undefined && isSettled(latest) && !hasWork();
		if (pauseMs > intervalMs) timer = afterAbout(pauseMs, clock, () => void refresh());
		else timer = activity.afterTick(intervalMs, () => void refresh(), { hasWork: !maySleep });
	}

	let timer = clock.after(intervalMs, () => void refresh());
	return () => {
		isStopped = true;
		timer.cancel();
	};
}
