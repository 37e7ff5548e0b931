import type { RouteOptions } from "../../options/list.ts";
import { lookupPath, matchRoute } from "../../routes/match.ts";
import { routeMapKey } from "../../routes/table.ts";
import type { Route } from "../../routes/types.ts";
import { type ProbeRequest, visitorHost } from "./request.ts";

const locationLengthMax = 2_000;

/**
 * Returns the address to which a redirect leads, if it has the route's own host name and path. Its scheme and port may
 * differ, because a proxy in front may serve them, unless another route does. `findRoute` looks a route up by its key.
 */
export function redirectWithinRoute(
	location: string,
	from: ProbeRequest,
	route: Route,
	options: RouteOptions,
	findRoute: (key: string) => Route | undefined,
): URL | undefined {
	const { scheme, port, scope } = route.address;
	const host = visitorHost(route);
	const base = `${from.origin}${from.displayPath}`;
	if (location.length > locationLengthMax || !URL.canParse(location, base)) return undefined;

	const url = new URL(location, base);
	if (!["http:", "https:"].includes(url.protocol) || url.hostname !== host) return undefined;

	// An application behind a proxy often redirects to HTTP. On an HTTPS route, the balancer sends the visitor back.
	if (scheme === "https" && url.port === "") url.protocol = "https:";

	// A route with a longer path, or with the other scheme, may take the request to another service.
	const routes = { get: (key: string) => findRoute(scope === undefined ? key : `${scope}@${key}`) };
	const request = { host, port, path: lookupPath(url.pathname) };
	const isOwnPath = matchRoute(routes, request, [scheme])?.key === route.key && !isExcluded(url.pathname, options);

	const schemes = url.protocol === "https:" ? (["https", "tls"] as const) : (["http"] as const);
	const tcpKey = routeMapKey({ scheme: "tcp", host: "", path: "", port: Number(url.port) });
	const serving = url.port === "" ? matchRoute(routes, request, schemes) : findRoute(tcpKey);
	return isOwnPath && (serving ?? route).key === route.key ? url : undefined;
}

/** Returns whether the route's options keep visitors from this path, with the rules of the options' templates. */
function isExcluded(path: string, { exact, except = [], leftToOthers, hiddenPaths = [] }: RouteOptions): boolean {
	const { except: otherPaths = [], only = [] } = leftToOthers ?? {};
	if (exact !== undefined && path !== exact) return true;
	if (only.length > 0 && !only.some((prefix) => path.startsWith(prefix))) return true;
	if (hiddenPaths.some((hidden) => `${lookupPath(path)}/`.startsWith(`${hidden}/`))) return true;

	return [...except, ...otherPaths].some((prefix) => lookupPath(path).startsWith(prefix));
}
