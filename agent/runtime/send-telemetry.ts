import {
	buildMetricFamilies,
	buildZeroFamilies,
	processMetrics,
	processReadings,
	reportToFamilies,
} from "../../lib/metrics/index.ts";
import type { Trace } from "../../protocol/api/index.ts";
import { destinationsFromEnvironment } from "../../protocol/telemetry/destinations.ts";
import { startTelemetry } from "../../protocol/telemetry/start.ts";
import { metricFilter } from "../metrics/index.ts";
import type { AgentContext } from "./agent-context.ts";

/**
 * Starts sending the agent's metrics to the configured StatsD, DogStatsD and OTLP receivers. Returns a function that
 * stops sending.
 */
export function sendMetrics({ config, metrics, clock, logger }: AgentContext): Promise<() => Promise<void>> {
	const { destinations: configured, metricsPrefix, filter } = config.telemetry;
	const isShown = metricFilter(filter);

	return startTelemetry(process.env, {
		name: "disco",
		configured,
		clock,
		logger: logger.named("agent"),
		load: async (isForPage) => () => {
			const report = metrics.report();
			const agentMetrics = [
				...reportToFamilies(report, metricsPrefix),
				// A metrics page, unlike a push, must also list the counters that are still 0.
				...(isForPage ? buildZeroFamilies(report, metricsPrefix) : []),
			];
			return [
				...agentMetrics.filter(({ name, path = name }) => isShown(path)),
				...buildMetricFamilies(processMetrics, processReadings()),
			];
		},
	});
}

/**
 * Returns a function that sends traces to the configured OTLP receivers. If there are none, the sender's code is never
 * loaded.
 */
export function createTraceExporter({
	config,
	clock,
	logger,
	opened,
}: AgentContext): (traces: readonly Trace[]) => Promise<void> {
	const destinations = [...config.telemetry.destinations, ...destinationsFromEnvironment(process.env)];
	if (!destinations.some(({ kind }) => kind === "otlp")) return async () => {};

	const controller = new AbortController();
	opened.push(() => controller.abort());
	const deps = { clock, logger: logger.named("agent"), signal: controller.signal };

	let send: ((traces: readonly Trace[]) => Promise<void>) | undefined;
	return async (traces) => {
		send ??= (await import("../../protocol/telemetry/index.ts")).createTraceSender(destinations, deps);
		await send(traces);
	};
}
