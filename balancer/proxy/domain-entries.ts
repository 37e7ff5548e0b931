import { backendNumber } from "../../protocol/routes/backend-number.ts";
import type { DomainTable, Origin } from "../routes/domains.ts";
import type { Route } from "../routes/types.ts";

/** Splits a key that depends on a request's host into the text before the host, the host, and the text after it. */
const hostKeyPattern = /^((?:https?|guarded):\/\/)([^/]+)(\/.*)$/;

interface HostEntry {
	readonly before: string;
	readonly after: string;
	readonly value: string;
}

/**
 * Gives each domain a copy of the map entries of its origin, which is the service's own host. A path that another
 * service has there gets 404, because it must reach neither that service nor a route with a shorter path.
 */
export function addDomainEntries(entries: Map<string, string>, { served }: DomainTable): void {
	if (served.length === 0) return;

	const byHost = new Map(served.map(({ origin }): [string, HostEntry[]] => [origin.host, []]));
	for (const [key, value] of entries) {
		const [, before = "", host = "", after = ""] = hostKeyPattern.exec(key) ?? [];
		byHost.get(host)?.push({ before, after, value });
	}

	const byOrigin = new Map<Origin, readonly HostEntry[]>();
	for (const { host, origin } of served) {
		const copies = byOrigin.get(origin) ?? (byHost.get(origin.host) ?? []).map((each) => ownEntry(each, origin));
		byOrigin.set(origin, copies);
		for (const { before, after, value } of copies) entries.set(before + host + after, value);
	}
}

function ownEntry(entry: HostEntry, { routes }: Origin): HostEntry {
	const number = backendNumber(entry.value);
	const isForeign = number !== undefined && !routes.some((route) => route.number === number);
	return isForeign ? { ...entry, value: "unknown" } : entry;
}

/** Returns the domains' keys for the routes that reject all requests. */
export function unavailableDomainKeys({ served }: DomainTable): readonly Pick<Route, "key" | "isAvailable">[] {
	return served.flatMap(({ host, origin }) =>
		origin.routes
			.filter(({ isAvailable }) => !isAvailable)
			.map(({ key }) => ({ key: key.replace(`://${origin.host}/`, `://${host}/`), isAvailable: false })),
	);
}
