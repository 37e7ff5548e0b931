import {
	familiesOf,
	type MetricFamily,
	type MetricTable,
	processMetrics,
	processReadings,
} from "../../lib/metrics/index.ts";
import type { Overview } from "../reconcile/types.ts";
import { type CountName, countNames, type SyncStatus } from "./status.ts";

const gauges = {
	disco_registrator_containers: { type: "gauge", help: "Known containers." },
	disco_registrator_registry_reachable: { type: "gauge", help: "1 while the registry is reachable." },
	disco_registrator_services: { type: "gauge", help: "Services to register." },
	disco_registrator_services_pending: { type: "gauge", help: "Services that are not in the registry yet." },
	disco_registrator_services_refused: { type: "gauge", help: "Services that the registry has rejected." },
	disco_registrator_source_connected: { type: "gauge", help: "1 while events arrive from every source." },
} as const satisfies MetricTable;

/** All of the registrator's metrics, except the process metrics. */
export const registratorMetrics: MetricTable = {
	...gauges,
	...Object.fromEntries(
		Object.entries(countNames).map(([name, help]) => [metricOf(name), { type: "counter", help: `${help}.` }]),
	),
};

function metricOf(countName: string): string {
	return `disco_registrator_${countName.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}_total`;
}

/** Returns the current metrics, summed over all sources. */
export function registratorFamilies(
	statuses: readonly SyncStatus[],
	{ containers, services }: Overview,
	counts: Readonly<Record<CountName, number>>,
): readonly MetricFamily[] {
	const all = (holds: (status: SyncStatus) => boolean) => Number(statuses.every(holds));
	const inState = (isCounted: (state: string) => boolean) => services.filter(({ state }) => isCounted(state)).length;
	const counters = Object.entries(counts).map(([name, value]) => [metricOf(name), value] as const);

	return [
		...familiesOf(registratorMetrics, {
			disco_registrator_containers: containers.length,
			disco_registrator_registry_reachable: all((status) => status.registryReachable),
			disco_registrator_services: services.length,
			disco_registrator_services_pending: inState((state) => state !== "registered"),
			disco_registrator_services_refused: inState((state) => state === "refused"),
			disco_registrator_source_connected: all((status) => status.dockerConnected),
			...Object.fromEntries(counters),
		}),
		...familiesOf(processMetrics, processReadings()),
	];
}
