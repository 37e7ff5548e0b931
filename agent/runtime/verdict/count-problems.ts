import { problemCodes, type Verdict } from "../../../lib/api/index.ts";
import { afterAbout, type Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Metrics } from "../../../lib/metrics/index.ts";
import type { AgentMetricName } from "../metrics/index.ts";

const intervalMs = 5_000;
/** A verdict that takes long is made less often, so that it costs a large datacenter at most one part in this many of the time. */
const pauseFactor = 20;
const intervalMsMax = 30_000;

interface Dependencies {
	/** Returns the verdict with all rights, or undefined if another server leads, which then has the metric. */
	readonly verdict: () => Promise<Verdict | undefined>;
	readonly metrics: Metrics<AgentMetricName>;
	readonly clock: Clock;
	readonly logger: Logger;
}

/** Keeps the metrics of the verdict current. Returns a function that ends this. */
export function countProblems({ verdict, metrics, clock, logger }: Dependencies): () => void {
	let latest: Verdict | undefined;
	let hasEnded = false;
	// Codes without a problem are left out, so that each scrape is not a hundred series longer.
	for (const code of problemCodes) metrics.gauge("problems", () => latest?.Counts[code] ?? Number.NaN, { code });
	metrics.gauge("verdict.ok", () => (latest === undefined ? Number.NaN : Number(latest.Status === "ok")));

	async function refresh(): Promise<void> {
		const startMs = clock.monotonicMs();
		try {
			latest = await verdict();
		} catch (error) {
			latest = undefined;
			logger.error("failed to make the verdict, so its metrics are missing", { error: errorMessage(error) });
		}
		const pauseMs = Math.min(Math.max(intervalMs, pauseFactor * (clock.monotonicMs() - startMs)), intervalMsMax);
		if (!hasEnded) timer = afterAbout(pauseMs, clock, () => void refresh());
	}

	let timer = clock.after(intervalMs, () => void refresh());
	return () => {
		hasEnded = true;
		timer.cancel();
	};
}
