/** Finds a request's route the same way as HAProxy's map lookup, for `disco routes URL` and the request log. */
import { type RouteAddress, wildcardForHost } from "../../protocol/routes/index.ts";
import { routeMapKey } from "./table.ts";

/**
 * Returns a request's path as the lookup sees it: decoded, in lowercase, and without `.` segments, `;` parameters or
 * repeated slashes.
 */
export function lookupPath(path: string): string {
	const decoded = path
		.replace(/\/(?:\.(?:\/|$))+/g, "/")
		.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));

	return decoded
		.toLowerCase()
		.replace(/;[^/]*/g, "")
		.replace(/[/\\]+/g, "/");
}

/**
 * Returns the best matching route. An exact host beats a wildcard, then the longer path wins, and then the earlier
 * scheme. `routes` is keyed by `routeMapKey`, and the path must come from `lookupPath`.
 */
export function matchRoute<Route>(
	routes: Pick<ReadonlyMap<string, Route>, "get">,
	{ host, path, port }: Pick<RouteAddress, "host" | "path" | "port">,
	schemes: readonly RouteAddress["scheme"][],
): Route | undefined {
	// For `/a/b`, try the route for exactly that path, and then the prefixes `/a/b`, `/a` and the root.
	const prefixes = [...`${path}/`.matchAll(/\//g)].map(({ index }) => ({ path: path.slice(0, index) }));
	const paths = [{ path, wholePath: path }, ...prefixes.reverse()];

	for (const name of new Set([host, wildcardForHost(host) ?? host])) {
		for (const candidate of paths) {
			for (const scheme of schemes) {
				const route = routes.get(routeMapKey({ scheme, host: name, port, ...candidate }));
				if (route !== undefined) return route;
			}
		}
	}
	return undefined;
}
