import { ownDestinations } from "../../lib/node/own-destinations.ts";
import type { RuntimeConfig } from "../config/index.ts";

/**
 * Keeps a second tool away from the destinations, if this one goes on writing them. A balancer shares its files with
 * its successor during a handover. Error: `DESTINATION_IN_USE`.
 */
export function ownDestinationsOf(config: RuntimeConfig): Promise<void> {
	const { templates, groups, once, dry, parseOnly, compat, routes } = config;
	if (once || dry || parseOnly || compat || routes !== undefined) return ownDestinations([]);

	const all = [...templates, ...groups.flatMap((group) => group.templates)];
	return ownDestinations(all.map(({ destination, forEach }) => ({ path: destination, items: forEach })));
}
