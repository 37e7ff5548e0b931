import { nodeMaintenanceId, serviceMaintenancePrefix } from "../../protocol/api/index.ts";
import type { CheckContent, ServiceContent } from "../state/index.ts";
import { emptyCheck } from "../structs/index.ts";
import { inheritedServiceFields } from "./check-plan.ts";

/** Returns the ID of the maintenance check of a service, or of the node if no service is given. */
export function maintenanceId(serviceId: string | undefined): string {
	return serviceId === undefined ? nodeMaintenanceId : `${serviceMaintenancePrefix}${serviceId}`;
}

/**
 * Returns the maintenance check of a service, or of the node if no service is given. The check is critical, so that
 * queries for healthy instances exclude the service or node. The texts match Consul's, because tools show them to
 * users.
 */
export function maintenanceContent(service: ServiceContent | undefined, reason: string): CheckContent {
	const subject = service === undefined ? "node" : "service";
	return {
		...emptyCheck,
		checkId: maintenanceId(service?.id),
		name: service === undefined ? "Node Maintenance Mode" : "Service Maintenance Mode",
		status: "critical",
		notes:
			reason === ""
				? `Maintenance mode is enabled for this ${subject}, but no reason was provided. This is a default message.`
				: reason,
		...(service === undefined ? {} : inheritedServiceFields(service)),
		type: "maintenance",
	};
}
