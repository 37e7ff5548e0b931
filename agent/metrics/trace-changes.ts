import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { Trace } from "../../protocol/api/index.ts";
import type { ToolEndpoints } from "../endpoints/index.ts";
import type { AgentMetricName } from "./table.ts";

const intervalMs = 10_000;
/** The time that tools get to apply a change and report it, before the change is measured. */
const settleMs = 30_000;
/** The maximum number of changes per interval. Any more are not measured. */
const changesMax = 1_000;

/**
 * Measures on the leader how each change propagated, half a minute after the change, and passes the traces to `send`.
 * Returns a function that stops measuring.
 */
export function traceChanges(parts: {
	readonly tools: Pick<ToolEndpoints, "traces">;
	readonly isLeader: () => boolean;
	readonly metrics: Metrics<AgentMetricName>;
	readonly send: (traces: readonly Trace[]) => Promise<void>;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { tools, isLeader, metrics, send, clock, logger } = parts;
	let isStopped = false;
	let measuredUntilMs = clock.nowMs();
	let timer = clock.after(intervalMs, next);

	function next(): void {
		void (isLeader() ? measure() : Promise.resolve())
			.catch((error: unknown) => logger.debug("failed to trace changes", { error: errorMessage(error) }))
			.finally(() => {
				if (!isStopped) timer = clock.after(intervalMs, next);
			});
	}

	async function measure(): Promise<void> {
		const untilMs = clock.nowMs() - settleMs;
		// Continue where the last measurement ended, but skip a long backlog, such as on a new leader.
		const sinceMs = Math.max(measuredUntilMs, untilMs - settleMs);
		if (untilMs <= sinceMs) return;
		measuredUntilMs = untilMs;

		const readOptions = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
		const { value } = await tools.traces({ sinceMs, untilMs, limit: changesMax }, readOptions);
		for (const trace of value) observe(trace);
		await send(value);
	}

	function observe({ Steps, TotalMs }: Trace): void {
		for (const { Name: step, DurationMs } of Steps)
			metrics.sample("disco_propagation_seconds", DurationMs / 1000, { step });
		// The total is meaningful only if the change has reached at least one watching tool.
		if (Steps.some(({ Name }) => Name === "watch"))
			metrics.sample("disco_propagation_seconds", TotalMs / 1000, { step: "total" });
	}

	return () => {
		isStopped = true;
		timer.cancel();
	};
}
