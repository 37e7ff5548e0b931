import { groupBy } from "../../lib/collections/group-by.ts";
import type { CallerAccess } from "./callers.ts";

/** An entry in HAProxy's route map for an internal name, with a key such as `shop@https://api.internal/v1/`. */
interface Entry {
	readonly key: string;
	/** The Compose project before the `@`; undefined for a route that is open to all callers. */
	readonly scope: string | undefined;
	/** The key without its scope. */
	readonly url: string;
	readonly host: string;
}

/** Matches the key of an internal name. The groups capture the scope, the URL, and the host within that URL. */
const internalKeyPattern = /^(?:([\w.-]+)@)?(https?:\/\/([^/]+\.internal)\/.*)$/;

/** Parses a key of the route map. Returns undefined if it is not for an internal name. */
function parseInternalKey(key: string): Entry | undefined {
	const [, scope, url, host] = internalKeyPattern.exec(key) ?? [];
	return url === undefined || host === undefined ? undefined : { key, scope, url, host };
}

/**
 * Adds the entries to HAProxy's route map that enforce `ROUTE_CALLERS`. `entries` must already contain the restricted
 * routes under keys of the form `PROJECT@URL`, which no request matches directly. The new entries are:
 *
 * - `call://IP/URL`: the backend that the container with this IP address gets for a URL.
 * - `caller://IP/`: marks the container as known. Requests from unknown addresses wait briefly for this entry.
 * - `URL`: `forbidden`, which rejects all other clients.
 */
export function addCallerEntries(entries: Map<string, string>, { routesByCaller, closed }: CallerAccess): void {
	const internalEntries = [...entries.keys()].map(parseInternalKey).filter((entry) => entry !== undefined);
	const byScopeAndHost = groupBy(internalEntries, ({ scope = "", host }) => `${scope}@${host}`);

	for (const [{ addresses, project }, routes] of routesByCaller) {
		const callerEntries = new Map<string, string | undefined>();
		const httpRoutes = routes.filter(({ address }) => address.scheme !== "tcp");
		const closedRoutes = closed.flatMap(({ route, projects }) => (projects.includes(project) ? route : []));

		// The map matches by prefix, so a permitted path would also cover the longer paths of other routes on that host. To
		// prevent that, first forbid all of the project's routes on the host, and then copy the unrestricted routes.
		for (const { address } of httpRoutes) {
			const projectEntries = byScopeAndHost.get(`${address.scope}@${address.host}`) ?? [];
			for (const { url } of projectEntries) callerEntries.set(url, "forbidden");
		}
		for (const { address } of [...httpRoutes, ...closedRoutes]) {
			const unrestrictedEntries = byScopeAndHost.get(`@${address.host}`) ?? [];
			for (const { url, key } of unrestrictedEntries) callerEntries.set(url, entries.get(key));
		}

		for (const { key } of closedRoutes)
			for (const scheme of ["http", "https"]) callerEntries.set(key.replace(/^\w+/, scheme), "forbidden");

		// Then add the caller's own routes, which overwrite those entries.
		for (const { key, address } of routes) {
			const url = address.scheme === "tcp" ? `${address.port}/` : key.slice(key.indexOf("@") + 1);
			callerEntries.set(url, entries.get(key));

			// The value `https` redirects plain HTTP requests to HTTPS.
			const httpUrl = url.replace(/^https:/, "http:");
			if (entries.get(`${address.scope}@${httpUrl}`) === "https") callerEntries.set(httpUrl, "https");
		}

		// Publish the result under each of the caller's IP addresses.
		for (const address of addresses) {
			for (const [url, value] of callerEntries) if (value !== undefined) entries.set(`call://${address}/${url}`, value);
			entries.set(`caller://${address}/`, "known");
		}
	}

	// Reject all other clients, unless the URL also has an unrestricted route.
	for (const { url } of internalEntries) if (!entries.has(url)) entries.set(url, "forbidden");
}
