import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { AgentMetricName } from "../metrics/index.ts";
import { FairQueue } from "../util/fair-queue/index.ts";

/** Minimum time between two log lines about rejected requests. */
const logEveryMs = 10_000;

/**
 * Minimum time between two measurements of CPU time, because a measurement costs about half as much as handling a small
 * request.
 */
const measureEveryMs = 10;

/** Creates the queue for the requests of all clients and agents. Rejected requests are counted and logged. */
export function createRequestQueue(deps: {
	/** Whether to handle every request, however long it has waited, as Consul does. */
	readonly compat: boolean;
	readonly metrics: Metrics<AgentMetricName>;
	readonly clock: Clock;
	readonly logger: Logger;
}): FairQueue {
	const { clock, logger, metrics } = deps;
	let rejectedCount = 0;
	let rejectedCountAtLastLog = 0;
	let nextLogMs = Number.NEGATIVE_INFINITY;

	const queue = new FairQueue(clock, {
		shedsLoad: !deps.compat,
		cpuTimeMs: createCpuClock(clock, () => {
			const { user, system } = process.cpuUsage();
			return (user + system) / 1_000;
		}),
		onRejected(client) {
			rejectedCount++;
			const nowMs = clock.monotonicMs();
			if (nowMs < nextLogMs) return;

			logger.warn("refusing requests, because more are arriving than this agent can handle", {
				client: client || "local socket",
				refused: rejectedCount - rejectedCountAtLastLog,
			});
			rejectedCountAtLastLog = rejectedCount;
			nextLogMs = nowMs + logEveryMs;
		},
	});

	metrics.gauge("agent.requests_refused_total", () => rejectedCount);
	metrics.gauge("agent.requests_waiting", () => queue.length);
	return queue;
}

/**
 * Returns a clock that advances while this process uses the CPU, but never faster than real time. `processMs` returns
 * the CPU time of all threads together. Without the cap, requests would therefore seem to wait several times longer
 * than they do while the thread pool or the garbage collector is busy.
 */
export function createCpuClock(clock: Clock, processMs: () => number): () => number {
	let usedMs = 0;
	let lastMs = clock.monotonicMs();
	let lastProcessMs = processMs();

	return () => {
		const nowMs = clock.monotonicMs();
		if (nowMs - lastMs < measureEveryMs) return usedMs;

		const nowProcessMs = processMs();
		usedMs += Math.min(nowMs - lastMs, nowProcessMs - lastProcessMs);
		lastMs = nowMs;
		lastProcessMs = nowProcessMs;
		return usedMs;
	};
}
