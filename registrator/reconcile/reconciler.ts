import { ContainerTable } from "./container-table.ts";
import { EntryTable } from "./entry-table.ts";
import type { Generations, Reconciler, ReconcilerOptions } from "./types.ts";

/**
 * Creates the reconciler from two tables: `ContainerTable` tracks what should be in the registry, and `EntryTable`
 * tracks what is there.
 */
export function createReconciler(options: ReconcilerOptions): Reconciler {
	let generation = 0;
	const generations: Generations = { current: () => generation, next: () => ++generation };

	const entries = new EntryTable({ ...options, generations });
	const containers = new ContainerTable({
		...options,
		generations,
		onAbandoned: (abandoned) => entries.abandon(abandoned),
	});

	return {
		started: (containerId, name, timeMs) => containers.started(containerId, name, timeMs),
		inspected: (inspection, response) => containers.inspected(inspection, response),
		changed: (containerId) => containers.changed(containerId),
		signalled: (containerId, signal, timeMs) => containers.signalled(containerId, signal, timeMs),
		replacing: (idPrefix, timeMs) => containers.replacing(idPrefix, timeMs),
		endOverdueDrains: (nowMs, graceMs) => containers.endOverdueDrains(nowMs, graceMs),
		died: (containerId, timeMs, keep) => containers.died(containerId, timeMs, keep),
		destroyed: (containerId) => containers.destroyed(containerId),
		beginListing: generations.next,
		dockerListed: (listingGeneration, listed, { missedEvents }) =>
			containers.dockerListed(listingGeneration, listed, { missedEvents }),
		registryListed: (listingGeneration, listed, draining) =>
			entries.listed(listingGeneration, listed, containers.claims(), draining),
		removeDangling(listed) {
			const hasService = containers.createServiceLookup();
			const dangling = listed.filter((entry) => {
				const container = options.ownContainerName(entry);
				return container !== undefined && !hasService(container, entry.name);
			});
			entries.scheduleRemoval(dangling);
		},
		registerAgain: () => containers.registerAgain(),
		refreshConditions: () => entries.refreshConditions(),
		clearRejections: () => entries.clearRejections(),
		plan: (operationsMax) => entries.plan(operationsMax, containers.claims(), containers),
		finished: (operation, outcome) => entries.finished(operation, outcome),
		claimedServices: () => [...containers.claims().values()],
		overview: () => ({ containers: containers.overview(), services: entries.overview(containers.claims()) }),
	};
}
