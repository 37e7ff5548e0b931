import type { CheckContent, ServiceContent } from "../endpoints/index.ts";
import { type CheckPlan, maintenanceContent } from "../registration/index.ts";

/**
 * Returns the plan for the maintenance check of a service, or of the node if no service is given. The check never runs
 * a probe, so all intervals and limits are 0.
 */
export function createMaintenancePlan(service: ServiceContent | undefined, reason: string): CheckPlan {
	return {
		kind: "maintenance",
		content: maintenanceContent(service, reason),
		intervalMs: 0,
		timeoutMs: 0,
		ttlMs: 0,
		successBeforePassing: 0,
		failuresBeforeWarning: 0,
		failuresBeforeCritical: 0,
		deregisterCriticalServiceAfterMs: 0,
		outputSizeBytesMax: 0,
		definition: {},
	};
}

/** Returns the maintenance check of a node whose reason is unknown. */
export function nodeMaintenanceCheck(): CheckContent {
	return maintenanceContent(undefined, "");
}
