import { groupBy } from "../../../lib/collections/group-by.ts";
import type { Access } from "./callers.ts";

/** A map entry for an HTTP or HTTPS route. */
interface Entry {
	readonly key: string;
	readonly scope: string | undefined;
	/** The key without its scope. */
	readonly url: string;
	readonly host: string;
}

/**
 * Adds the map entries that lead from a caller's IP address to its routes, and the entries that reject all other
 * clients. `entries` must already contain the entries of the scoped routes, which no request matches directly.
 */
export function addCallerEntries(entries: Map<string, string>, { routesOf }: Access): void {
	const internal = [...entries.keys()].flatMap((key): Entry[] => {
		const [, scope, url, host] = /^(?:([\w.-]+)@)?(https?:\/\/([^/]+\.internal)\/.*)$/.exec(key) ?? [];
		return url === undefined || host === undefined ? [] : [{ key, scope, url, host }];
	});
	const byPlace = groupBy(internal, ({ scope = "", host }) => `${scope}@${host}`);

	for (const [{ addresses }, routes] of routesOf) {
		const callerEntries = new Map<string, string | undefined>();
		const httpRoutes = routes.filter(({ address }) => address.scheme !== "tcp");

		// A longer path on the same host keeps its own rules, even for callers that may use a shorter path.
		for (const { host, scope } of httpRoutes.map(({ address }) => address))
			for (const { url } of byPlace.get(`${scope}@${host}`) ?? []) callerEntries.set(url, "forbidden");
		for (const { address } of httpRoutes)
			for (const { url, key } of byPlace.get(`@${address.host}`) ?? []) callerEntries.set(url, entries.get(key));

		for (const { key, address } of routes) {
			const url = address.scheme === "tcp" ? `${address.port}/` : key.slice(key.indexOf("@") + 1);
			callerEntries.set(url, entries.get(key));
			const plain = url.replace(/^https:/, "http:");
			if (entries.get(`${address.scope}@${plain}`) === "https") callerEntries.set(plain, "https");
		}

		for (const address of addresses) {
			for (const [url, value] of callerEntries) if (value !== undefined) entries.set(`call://${address}/${url}`, value);
			entries.set(`caller://${address}/`, "known");
		}
	}

	for (const { url } of internal) if (!entries.has(url)) entries.set(url, "forbidden");
}
