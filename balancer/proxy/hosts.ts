import { type CertificateState, ownTokenPrefixes } from "../certificates/index.ts";
import { type DomainTable, noDomains } from "../routes/domains.ts";
import type { RouteRecord } from "./route-record.ts";

/**
 * Groups the routes by host, for proxies such as nginx whose configuration is organized that way. A route can also
 * appear in the list of the other scheme, where it only redirects or rejects requests.
 */
export function hostRecords(
	routes: readonly RouteRecord[],
	certificates: readonly { readonly Host: string }[],
	state: CertificateState,
	domains: DomainTable = noDomains,
) {
	const byHost = new Map<string, RouteRecord[]>();
	for (const route of routes) {
		if (route.Mode !== "http") continue;
		const hostRoutes = byHost.get(route.Host) ?? [];
		byHost.set(route.Host, hostRoutes);
		hostRoutes.push(route);
	}

	// A domain has the routes of its service's own host, and rejects the paths that other services have there.
	for (const { host, origin } of domains.served) {
		const isOwn = ({ Key }: RouteRecord) => origin.routes.some(({ key }) => key === Key);
		const originRoutes = byHost.get(origin.host) ?? [];
		byHost.set(
			host,
			originRoutes.map((route) => (isOwn(route) ? route : { ...route, Available: false })),
		);
	}

	const certificateByHost = new Map(certificates.map((certificate) => [certificate.Host, certificate]));
	return [...byHost].map(([Name, hostRoutes]) => ({
		Name,
		NeedsCertificate: hostRoutes.some(({ Scheme }) => Scheme === "https"),
		ChallengePrefixes: ownTokenPrefixes(state, Name),
		Certificate: certificateByHost.get(Name),
		HTTP: onePerPath(hostRoutes, "http"),
		// Also list the HTTP routes that are protected or unavailable. Otherwise their paths could be reached over HTTPS
		// through a route with a shorter path.
		HTTPS: onePerPath(
			hostRoutes.filter((route) => route.Scheme === "https" || route.Protected || !route.Available),
			"https",
		),
	}));
}

/** Returns one route per path, longest path first. If two routes have the same path, the one with this scheme wins. */
function onePerPath(routes: readonly RouteRecord[], scheme: string): readonly RouteRecord[] {
	const effectivePath = ({ WholePath, Path }: RouteRecord) => WholePath || Path;

	const byPath = new Map<string, RouteRecord>();
	for (const route of routes)
		if (route.Scheme === scheme || !byPath.has(effectivePath(route))) byPath.set(effectivePath(route), route);
	return [...byPath.values()].sort((a, b) => effectivePath(b).length - effectivePath(a).length);
}
