import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { MetricFamily } from "../../lib/metrics/index.ts";
import type { Destination, TelemetryVariables } from "./destinations.ts";

/**
 * Sends the program's metrics to the destinations in `DISCO_TELEMETRY` and in its configuration. Inside disco-edge, it
 * also exposes them on a Unix socket. The modules for each are loaded only if they are needed. Returns a function that
 * sends the metrics one last time and stops. Fails with `TELEMETRY_INVALID`.
 */
export async function startTelemetry(
	environment: TelemetryVariables,
	program: {
		readonly name: string;
		/** Destinations from the program's configuration (default: none). */
		readonly configured?: readonly Destination[];
		/**
		 * Loads the function that returns the current metrics. `isForPage` is true if they are served on a metrics page
		 * rather than pushed. The function must then also list counters that are still 0.
		 */
		readonly load: (isForPage: boolean) => Promise<() => readonly MetricFamily[]>;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): Promise<() => Promise<void>> {
	const { configured = [] } = program;
	const { DISCO_METRICS_SOCKETS: prefix } = environment;

	let stopServing = () => {};
	if (prefix) {
		const { metricsSocketPath, serveMetricsOnSocket } = await import("./socket.ts");
		const isForPage = true;
		stopServing = await serveMetricsOnSocket(
			metricsSocketPath(prefix, program.name),
			await program.load(isForPage),
			program.logger,
		);
	}

	if ((environment.DISCO_TELEMETRY ?? "").trim() === "" && configured.length === 0) return async () => stopServing();

	const [{ destinationsFromEnvironment }, { pushMetrics, createTelemetryResource }, { version }] = await Promise.all([
		import("./destinations.ts"),
		import("./index.ts"),
		import("../../lib/version.ts"),
	]);

	const resource = createTelemetryResource(program.name, version);
	const destinations = [...configured, ...destinationsFromEnvironment(environment)];
	const isForPage = false;
	const stopPush = pushMetrics({ ...program, destinations, resource, families: await program.load(isForPage) });

	return () => {
		stopServing();
		return stopPush();
	};
}
