import type { Instance } from "../plan/container.ts";
import type { Run } from "./run-context.ts";
import type { Target } from "./target.ts";

/**
 * Records that the routes of a new service's `instances` are in their first start, so that the status shows them as
 * updating. A service that had routes before is left out, because its outage is real until its containers serve.
 */
export async function announceNewRoutes(target: Target, instances: readonly Instance[], run: Run): Promise<void> {
	if (target.action !== "start" || target.previous.length > 0) return;

	const { journal, statusBefore } = run;
	const hadRoutes = (service: string) => statusBefore?.routes.some(({ Service }) => Service === service);
	const added = instances.filter(
		({ hasRoute, service }) => hasRoute && !journal.starting.has(service) && !hadRoutes(service),
	);
	if (added.length === 0) return;

	for (const { service } of added) journal.starting.add(service);
	await journal.save();
}
