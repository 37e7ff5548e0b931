import type { RouteOptions } from "../../options/list.ts";
import { lookupPath, matchRoute } from "../../routes/match.ts";
import type { Route } from "../../routes/types.ts";
import { type ProbeRequest, visitorHost } from "./request.ts";

const locationLengthMax = 2_000;

/**
 * Returns the path and query to which a redirect leads, if the same route serves them. Returns undefined for any other
 * host, port or route. `findRoute` looks a route up by its key.
 */
export function redirectWithinRoute(
	location: string,
	from: ProbeRequest,
	route: Route,
	options: RouteOptions,
	findRoute: (key: string) => Route | undefined,
): string | undefined {
	const { scheme, port, scope } = route.address;
	const host = visitorHost(route);
	const base = `${scheme}://${host}${from.displayPath}`;
	if (location.length > locationLengthMax || !URL.canParse(location, base)) return undefined;

	// An application behind a proxy often redirects to HTTP. On an HTTPS route, the balancer sends the visitor back.
	const url = new URL(location, base);
	const hasOwnScheme = url.protocol === "http:" || url.protocol === `${scheme}:`;
	if (!hasOwnScheme || url.host !== host) return undefined;

	// A route with a longer path may take the request to another service.
	const routes = { get: (key: string) => findRoute(scope === undefined ? key : `${scope}@${key}`) };
	const serving = matchRoute(routes, { host, port, path: lookupPath(url.pathname) }, [scheme]);

	return serving?.key === route.key && !isExcluded(url.pathname, options) ? url.pathname + url.search : undefined;
}

/** Returns whether the route's options keep visitors from this path, with the rules of the options' templates. */
function isExcluded(path: string, { exact, except = [], leftToOthers }: RouteOptions): boolean {
	const { except: otherPaths = [], only = [] } = leftToOthers ?? {};
	if (exact !== undefined && path !== exact) return true;
	if (only.length > 0 && !only.some((prefix) => path.startsWith(prefix))) return true;

	return [...except, ...otherPaths].some((prefix) => lookupPath(path).startsWith(prefix));
}
