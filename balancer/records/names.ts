import type { RouteAddress } from "../../protocol/routes/index.ts";
import { withParents } from "../dns/host-records.ts";
import { isWithin } from "../dns/provider.ts";

/** The DNS records that a name needs. */
export type RecordNeed =
	/** It needs address records of its own. */
	| "own-records"
	/** A wildcard's records already make it resolve to the balancers. */
	| "covered-by-wildcard"
	/** It no longer has a route, so the records that were created for it can be deleted. */
	| "no-route";

/**
 * Returns the names that must resolve to the balancers: the hosts of all routes within `domains`, and the wildcards
 * that cover them. `wildcards` lists the domains whose hosts are configured to share a wildcard record.
 */
export function requiredNames(
	routes: readonly Pick<RouteAddress, "scheme" | "host">[],
	{ domains, wildcards }: { readonly domains: readonly string[]; readonly wildcards: readonly string[] },
): ReadonlyMap<string, RecordNeed> {
	const isManaged = (name: string) => domains.some((domain) => isWithin(name, domain));
	const hosts = new Set(routes.map(({ host }) => host).filter(isManaged));

	// In DNS, a wildcard does not match a name that has records below it. So a host needs its own records if it is the
	// parent of another host, or if it orders its own certificate, whose ACME challenge record is below the host's name.
	const parentNames = new Set([...hosts].flatMap((host) => withParents(host).slice(1)));
	const httpsHosts = new Set(routes.filter(({ scheme }) => scheme === "https").map(({ host }) => host));

	const names = new Map<string, RecordNeed>();
	for (const host of hosts) {
		const parent = host.slice(host.indexOf(".") + 1);
		const wildcard = `*.${parent}`;

		// The hosts under a configured wildcard share its certificate, so they have no challenge records of their own.
		const hasWildcard = wildcards.includes(parent) || (hosts.has(wildcard) && !httpsHosts.has(host));
		const isCovered = hasWildcard && isManaged(parent) && !parentNames.has(host) && !domains.includes(host);

		names.set(host, isCovered ? "covered-by-wildcard" : "own-records");
		if (isCovered) names.set(wildcard, "own-records");
	}

	return names;
}
