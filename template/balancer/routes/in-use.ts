import type { RouteInstance } from "./instance.ts";
import { findPrimary } from "./primary.ts";
import { isProtectedBy } from "./protection.ts";
import type { Route } from "./types.ts";

/** Returns a predicate for the instances of a route that may get new requests. The others are on standby. */
export function inUse(route: Route): (instance: RouteInstance) => boolean {
	const primaryInstance = findPrimary(route.claims, route.primary)?.instance;
	if (route.primary !== undefined) return (instance) => instance === primaryInstance;

	const isLocal = ({ Link }: RouteInstance) => Link?.way === "local";
	const staysLocal =
		route.options.prefer === "local" &&
		route.claims
			.filter((claim) => isProtectedBy(claim, route.options) && (claim.instance.Gate?.Role ?? "serves") === "serves")
			.some(
				({ instance, problem, options }) =>
					isLocal(instance) && instance.Status === "passing" && problem === undefined && options.weight !== 0,
			);
	return staysLocal ? isLocal : () => true;
}
