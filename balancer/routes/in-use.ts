import type { RouteInstance } from "./instance.ts";
import { findPrimary } from "./primary.ts";
import { isProtectedBy } from "./protection.ts";
import type { Route } from "./types.ts";

/**
 * Returns a predicate for the instances of a route that may get new requests. The others are on standby. A route with a
 * primary uses only that instance. With `ROUTE_PREFER=local`, a route uses only this machine's instances, as long as
 * one of them can serve.
 */
export function inUsePredicate(route: Route): (instance: RouteInstance) => boolean {
	const primaryInstance = findPrimary(route.claims, route.primary)?.instance;
	if (route.primary !== undefined) return (instance) => instance === primaryInstance;

	const isLocal = ({ Link }: RouteInstance) => Link?.way === "local";
	const canServeLocally = (claim: Route["claims"][number]) => {
		const { instance, problem, options } = claim;
		const isDeployed = (instance.Gate?.Role ?? "serves") === "serves";
		const isWorking = instance.Status === "passing" && problem === undefined && options.weight !== 0;
		return isProtectedBy(claim, route.options) && isDeployed && isLocal(instance) && isWorking;
	};

	const staysLocal = route.options.prefer === "local" && route.claims.some(canServeLocally);
	return staysLocal ? isLocal : () => true;
}
