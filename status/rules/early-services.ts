import { groupBy } from "../../lib/collections/group-by.ts";
import { isStartingCheck } from "../../protocol/catalog/container-instances.ts";
import type { Facts } from "../facts.ts";

/**
 * Returns the services that are in use earlier than Docker considers them healthy. Their checks fail only because
 * Docker still reports their containers as `starting`, but the balancers already send them requests. `disco deploy`
 * allows that once it has seen their health commands pass.
 */
export function findEarlyServices({ unhealthy, routes }: Facts): ReadonlySet<string> {
	const checksByService = [...groupBy(unhealthy, ({ ServiceName }) => ServiceName)];
	const starting = checksByService
		.filter(([, serviceChecks]) => serviceChecks.every(isStartingCheck))
		.map(([name]) => name);
	if (starting.length === 0) return new Set();

	const routesByService = groupBy(routes, ({ Service }) => Service.toLowerCase());
	const isServed = (name: string) =>
		routesByService.get(name.toLowerCase())?.every(({ State, Ready }) => State === "ok" && Ready > 0);
	return new Set(starting.filter(isServed));
}
