import type { RouteAddress } from "../../../lib/routes/index.ts";
import { withParents } from "../dns/host-records.ts";
import { isWithin } from "../dns/provider.ts";

/**
 * `own`: the host needs its own records. `covered`: a wildcard's records cover it. `gone`: it no longer has a route.
 */
export type Need = "own" | "covered" | "gone";

/** Returns the names that must resolve to the balancers. */
export function requiredNames(
	routes: readonly Pick<RouteAddress, "scheme" | "host">[],
	{ domains, wildcards }: { readonly domains: readonly string[]; readonly wildcards: readonly string[] },
): ReadonlyMap<string, Need> {
	const isOurs = (name: string) => domains.some((domain) => isWithin(name, domain));
	const hosts = new Set(routes.map(({ host }) => host).filter(isOurs));

	// A wildcard does not apply to a name that has records below it. That includes the ACME challenge record for the
	// name's own certificate.
	const parents = new Set([...hosts].flatMap((host) => withParents(host).slice(1)));
	const secured = new Set(routes.filter(({ scheme }) => scheme === "https").map(({ host }) => host));

	const names = new Map<string, Need>();
	for (const host of hosts) {
		const parent = host.slice(host.indexOf(".") + 1);
		const wildcard = `*.${parent}`;
		const hasWildcard = wildcards.includes(parent) || (hosts.has(wildcard) && !secured.has(host));
		const isCovered = hasWildcard && isOurs(parent) && !parents.has(host) && !domains.includes(host);
		names.set(host, isCovered ? "covered" : "own");
		if (isCovered) names.set(wildcard, "own");
	}

	return names;
}
