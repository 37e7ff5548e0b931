/** ID of the check that is critical while a node is in maintenance. */
export const nodeMaintenanceId = "_node_maintenance";

/** Followed by a service's ID, this is the ID of the check that is critical while the service is in maintenance. */
export const serviceMaintenancePrefix = "_service_maintenance:";

/** Returns whether a check represents the maintenance mode of a node or service. */
export function isMaintenanceCheck(checkId: string): boolean {
	return checkId === nodeMaintenanceId || checkId.startsWith(serviceMaintenancePrefix);
}
