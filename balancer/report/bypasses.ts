import { groupBy } from "../../lib/collections/group-by.ts";
import { memoizeByObject } from "../../lib/collections/memoize.ts";
import { routeAddressText } from "../../protocol/routes/index.ts";
import { isProtected } from "../options/list.ts";
import { isPrivate } from "../routes/private-names.ts";
import type { Route, RouteTable } from "../routes/types.ts";

/**
 * Returns a warning for each route whose protection can be bypassed. For example, `admin.example.com/admin` requires
 * a password, but `example.com` sends all paths to the same instance, including `/admin`. This covers the routes that
 * may be meant so, and that `withHiddenPaths` therefore leaves alone.
 */
export const bypassWarnings = memoizeByObject(({ routes }: RouteTable): ReadonlyMap<Route, string> => {
	const warnings = new Map<Route, string>();
	const protectedPaths = [...routes.values()].filter(
		({ address, options }) => address.path !== "" && isProtected(options),
	);
	if (protectedPaths.length === 0) return warnings;

	const byService = groupBy(routes.values(), ({ service }) => service);
	const byHost = groupBy(routes.values(), ({ address }) => address.host);

	// Routes with a rewrite are skipped, because their instance sees a different path than the one in the address.
	for (const route of protectedPaths.filter(({ options }) => options.rewrite === undefined)) {
		const { path } = route.address;
		const bypass = byService.get(route.service)?.find((other) => {
			// A route with a longer matching path on the other host would receive the request instead of `other`.
			const isLonger = (each: Route) => each.address.path.length > other.address.path.length && matchesPath(each, path);
			return isOpenAt(other, path) && sharesInstance(route, other) && !byHost.get(other.address.host)?.some(isLonger);
		});
		if (bypass === undefined) continue;

		const address = routeAddressText({ ...bypass.address, path });
		warnings.set(route, `the same instance is unprotected at ${address}; add that address to the protected route`);
	}
	return warnings;
});

function matchesPath({ address }: Route, path: string): boolean {
	return address.scheme.startsWith("http") && `${path}/`.startsWith(`${address.path}/`);
}

/** Returns whether a route forwards this path unchanged, for any client. */
function isOpenAt(route: Route, path: string): boolean {
	const { redirect, rewrite, exact, except = [], hiddenPaths = [] } = route.options;
	const leadsElsewhere = (route.redirectTo ?? redirect ?? rewrite ?? exact) !== undefined;
	const isHidden = except.some((start) => path.startsWith(start)) || hiddenPaths.includes(path);
	const isRestricted = isProtected(route.options) || isPrivate(route) || isHidden;
	return route.isAvailable && matchesPath(route, path) && !leadsElsewhere && !isRestricted;
}

function sharesInstance(one: Route, other: Route): boolean {
	const instances = new Set(one.claims.map(({ instance }) => instance));
	return other.claims.some(({ instance }) => instances.has(instance));
}
