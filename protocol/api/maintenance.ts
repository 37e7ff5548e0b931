/** ID of the check that is critical while a node is in maintenance. */
export const nodeMaintenanceId = "_node_maintenance";

/**
 * The ID of the check that is critical while a service is in maintenance consists of this prefix and the service's ID.
 */
export const serviceMaintenancePrefix = "_service_maintenance:";

/** Returns whether a check represents the maintenance mode of a node or service. */
export function isMaintenanceCheck(checkId: string): boolean {
	return checkId === nodeMaintenanceId || checkId.startsWith(serviceMaintenancePrefix);
}

/** The start of a maintenance's reason if the instance is only finishing its requests before it stops. */
export const drainReasonPrefix = "draining until ";

export const isDrainReason = (reason: string): boolean => reason.startsWith(drainReasonPrefix);

/** The end of a drain's reason if a user has asked for the drain, and the container is not known to be stopping. */
export const requestedDrainSuffix = ", on request";
