import {
	buildMetricFamilies,
	type MetricFamily,
	type MetricTable,
	processMetrics,
	processReadings,
} from "../../lib/metrics/index.ts";
import type { Overview } from "../reconcile/types.ts";
import { type CountName, countDescriptions, type SyncStatus } from "./status.ts";

const gauges = {
	disco_registrator_containers: { type: "gauge", help: "Containers that the registrator is tracking." },
	disco_registrator_registry_reachable: { type: "gauge", help: "1 while the registry is reachable." },
	disco_registrator_services: {
		type: "gauge",
		help: "Services that should be in the registry, whether or not they are registered yet.",
	},
	disco_registrator_services_pending: { type: "gauge", help: "Services that are not in the registry yet." },
	disco_registrator_services_refused: { type: "gauge", help: "Services that the registry has rejected." },
	disco_registrator_source_connected: {
		type: "gauge",
		help: "1 while the registrator is connected to all of its container sources, such as Docker.",
	},
} as const satisfies MetricTable;

/** All of the registrator's metrics, except the process metrics. */
export const registratorMetrics: MetricTable = {
	...gauges,
	...Object.fromEntries(
		Object.entries(countDescriptions).map(([name, help]) => [
			counterMetricName(name),
			{ type: "counter", help: `${help}.` },
		]),
	),
};

/** Converts a name such as `dockerEvents` to `disco_registrator_docker_events_total`. */
function counterMetricName(countName: string): string {
	return `disco_registrator_${countName.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}_total`;
}

/** Returns the current metrics, summed over all sources. */
export function buildRegistratorMetrics(
	statuses: readonly SyncStatus[],
	{ containers, services }: Overview,
	counts: Readonly<Record<CountName, number>>,
): readonly MetricFamily[] {
	const oneIfAllSources = (predicate: (status: SyncStatus) => boolean) => Number(statuses.every(predicate));
	const countServices = (isCounted: (state: string) => boolean) =>
		services.filter(({ state }) => isCounted(state)).length;
	const counters = Object.entries(counts).map(([name, value]) => [counterMetricName(name), value] as const);

	return [
		...buildMetricFamilies(registratorMetrics, {
			disco_registrator_containers: containers.length,
			disco_registrator_registry_reachable: oneIfAllSources((status) => status.registryReachable),
			disco_registrator_services: services.length,
			disco_registrator_services_pending: countServices((state) => state !== "registered"),
			disco_registrator_services_refused: countServices((state) => state === "refused"),
			disco_registrator_source_connected: oneIfAllSources((status) => status.dockerConnected),
			...Object.fromEntries(counters),
		}),
		...buildMetricFamilies(processMetrics, processReadings()),
	];
}
