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

/**
 * A drain as it is recorded in a maintenance's reason: `draining until TIME`, followed by `, on request` if a user has
 * started it. The reason is the only field of a maintenance that Consul and every release of disco store and forward.
 */
export interface Drain {
	readonly untilMs: number;
	/** Whether a user has asked for the drain. Otherwise, a registrator has started it, and will end it. */
	readonly isRequested: boolean;
}

const drainPattern = /^draining until (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)(, on request)?$/;

export function formatDrain({ untilMs, isRequested }: Drain): string {
	return `${drainReasonPrefix}${new Date(untilMs).toISOString()}${isRequested ? ", on request" : ""}`;
}

/** Returns undefined for any other reason, even a similar one, because that is an operator's own text. */
export function parseDrain(reason: string): Drain | undefined {
	const [, until, suffix] = drainPattern.exec(reason) ?? [];
	return until === undefined ? undefined : { untilMs: Date.parse(until), isRequested: suffix !== undefined };
}
