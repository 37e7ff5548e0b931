import type { RouteInstance } from "./instance.ts";
import { isProtectedBy } from "./protection.ts";
import type { Route } from "./types.ts";

/** Returns a test for the instances of a route that may get new requests. The others stand by. */
export function inUse(route: Route): (instance: RouteInstance) => boolean {
	const only = onlyInstance(route);
	if (only !== undefined) return (instance) => instance === only;
	const isLocal = ({ Link }: RouteInstance) => Link?.way === "local";
	const staysLocal =
		route.options.prefer === "local" &&
		route.claims
			.filter((claim) => isProtectedBy(claim, route.options))
			.some(
				({ instance, problem, options }) =>
					isLocal(instance) && instance.Status === "passing" && problem === undefined && options.weight !== 0,
			);
	return staysLocal ? isLocal : () => true;
}

/**
 * Returns the one instance of `tcp://NAME.internal` that all machines use: the one that was registered first. It keeps that role while it is
 * unhealthy, because the others may have other data.
 */
export function onlyInstance({ address, options, claims }: Route): RouteInstance | undefined {
	if (address.scheme !== "tcp" || address.host === "" || options.balance) return undefined;
	const instances = claims.flatMap(({ instance, options: { weight } }) => (weight === 0 ? [] : instance));
	return instances.sort((a, b) => a.CreateIndex - b.CreateIndex || (a.ID < b.ID ? -1 : 1))[0];
}
