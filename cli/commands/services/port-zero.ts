import type { Client, ReadOptions } from "../../../client/index.ts";
import type { ServiceEntry } from "../../../lib/api/index.ts";
import { containerKey } from "../../../lib/catalog/container-instances.ts";
import { portZeroAdvice } from "../../../lib/net/port-zero.ts";
import { oneLine } from "../../output/columns.ts";
import { mapConcurrently } from "../doctor/map-concurrently.ts";
import type { RoutedService } from "./text.ts";

/** Limits how many services are checked. The summaries do not include ports, so each service costs one request. */
const servicesMax = 50;

/**
 * Returns a warning if one of the service's containers has neither a published port nor a route. Such a container is
 * registered with its machine's address and port 0, and cannot be reached.
 */
export function portZeroWarnings({ name, routes }: RoutedService, entries: readonly ServiceEntry[]): readonly string[] {
	const unreachable = entries.find(
		({ Node, Service }) =>
			!Service.Port && Service.Address === Node.Address && Service.Meta?.[containerKey] !== undefined,
	);
	if (unreachable === undefined || routes.length > 0) return [];

	// The registrator's service IDs end in the container's port. If that is 0 too, there is no port to publish.
	const [, innerPort = "<port>"] = /:(\d+)$/.exec(unreachable.Service.ID) ?? [];
	return innerPort === "0" ? [] : [oneLine(portZeroAdvice(name, unreachable.Node.Address, innerPort))];
}

/** Collects the port 0 warnings for the first `servicesMax` services that have no routes. */
export async function readPortZeroWarnings(
	client: Client,
	services: readonly RoutedService[],
	read: ReadOptions,
): Promise<readonly string[]> {
	const unrouted = services.filter(({ routes }) => routes.length === 0).slice(0, servicesMax);
	const warnings = await mapConcurrently(unrouted, async (service) => {
		const { value } = await client.health.service(service.name, { ...read, filter: "Service.Port == 0" });
		return portZeroWarnings(service, value);
	});
	return warnings.flat();
}
