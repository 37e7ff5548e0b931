// A domain that was given to a service is another name for one host of that service, its origin. It has no route and no
// backend of its own. Its map entries lead to the origin's backends, so it has their rules, and needs no reload.

import { DiscoError } from "../../lib/errors.ts";
import { type DomainRecord, findDomainConflict, isPublicHost } from "../../protocol/routes/domains.ts";
import { parseRouteAddress } from "../../protocol/routes/index.ts";
import { isAddressKey } from "../../protocol/routes/meta-keys.ts";
import { parseList } from "../options/values.ts";
import type { RouteInstance } from "./instance.ts";
import { hostOfPlace } from "./ownership.ts";
import { rankClaims } from "./table.ts";
import type { Route, RouteRecords, RouteTable } from "./types.ts";

/** The host of a service that its domains stand for. */
export interface Origin {
	readonly host: string;
	/** The service's routes on that host. The paths of other services are not served under its domains. */
	readonly routes: readonly Route[];
	readonly hasHttps: boolean;
}

export interface DomainTable {
	readonly served: readonly (DomainRecord & { readonly origin: Origin })[];
	readonly unserved: readonly (DomainRecord & { readonly state: "refused" | "down"; readonly problem: string })[];
	/** The `createIndex` of the newest domain, or 0 if there is none. */
	readonly index: number;
}

export const noDomains: DomainTable = { served: [], unserved: [], index: 0 };

/**
 * Decides which domains are served, and by which routes. `byNameDomain` is the domain below which the balancer serves
 * services by their names. It is a pure function.
 */
export function buildDomainTable(
	table: Pick<RouteTable, "routes" | "owners">,
	{ domains = [], reserved }: Pick<RouteRecords, "domains" | "reserved">,
	previous: DomainTable,
	byNameDomain?: string,
): DomainTable {
	if (domains.length === 0) return noDomains;

	const origins = findOrigins(table, new Set(domains.map(({ service }) => service)), previous);
	const users = { routed: servicesByHost(table), reserved, given: new Map<string, string>() };
	const served: DomainTable["served"][number][] = [];
	const unserved: DomainTable["unserved"][number][] = [];

	for (const domain of domains) {
		const { host, service } = domain;
		const isServiceName = byNameDomain !== undefined && host.endsWith(`.${byNameDomain}`);
		const conflict = isServiceName ? "it is a name for a service" : findDomainConflict(host, service, users);
		const origin = origins.get(service);

		// A service keeps its domains while it has no route.
		if (conflict === undefined) users.given.set(host, service);

		if (conflict !== undefined) unserved.push({ ...domain, state: "refused", problem: conflict });
		else if (origin !== undefined) served.push({ ...domain, origin });
		else unserved.push({ ...domain, state: "down", problem: "the service has no public route for HTTP or HTTPS" });
	}

	return { served, unserved, index: domains.at(-1)?.createIndex ?? 0 };
}

/** Returns the domains that need a certificate, each with the time at which it was last added. */
export function httpsDomains({ served }: DomainTable): ReadonlyMap<string, number> {
	return new Map(served.filter(({ origin }) => origin.hasHttps).map(({ host, addedAtMs }) => [host, addedAtMs]));
}

function servicesByHost({ routes, owners }: Pick<RouteTable, "routes" | "owners">) {
	const byHost = new Map<string, Set<string>>();
	const add = (host: string, service: string) => byHost.set(host, (byHost.get(host) ?? new Set<string>()).add(service));

	for (const { address, service } of routes.values()) add(address.host, service);
	for (const [place, { Service }] of owners) add(hostOfPlace(place), Service);
	return byHost;
}

function findOrigins(
	table: Pick<RouteTable, "routes">,
	services: ReadonlySet<string>,
	previous: DomainTable,
): ReadonlyMap<string, Origin> {
	const routesByService = new Map([...services].map((service): [string, Route[]] => [service, []]));
	for (const route of table.routes.values()) {
		if (!route.address.scheme.startsWith("http") || !isPublicHost(route.address.host)) continue;
		for (const service of new Set([route.service, ...route.claims.map(({ instance }) => instance.Name)]))
			routesByService.get(service)?.push(route);
	}

	const previousHosts = new Map(previous.served.map(({ service, origin }) => [service, origin.host]));
	const origins = new Map<string, Origin>();
	for (const [service, all] of routesByService) {
		const host = chooseHost(service, all, previousHosts.get(service));
		const routes = all.filter(({ address }) => address.host === host);
		const hasHttps = routes.some(({ address }) => address.scheme === "https");
		if (host !== undefined && routes.length > 0) origins.set(service, { host, routes, hasHttps });
	}
	return origins;
}

/**
 * Returns the first public host in the labels of the instance that decides about the service's options. A later host
 * does not replace one that the service was refused, because it may have less protection.
 */
function chooseHost(service: string, routes: readonly Route[], previousHost: string | undefined): string | undefined {
	const claims = routes.flatMap((route) => route.claims).filter(({ instance }) => instance.Name === service);
	const instance = (rankClaims(claims)[0] ?? claims[0])?.instance;

	// Without instances, any host will do, because its routes only hold or reject requests.
	const hosts = routes.flatMap(({ address, redirectTo }) => (redirectTo === undefined ? address.host : [])).sort();
	if (instance === undefined) return hosts.find((host) => host === previousHost) ?? hosts[0];

	// Routes from fabio's tags have no labels.
	return firstPublicHost(instance) ?? hosts[0];
}

function firstPublicHost({ Meta }: RouteInstance): string | undefined {
	const routeNumber = (key: string) => Number(/\d+$/.exec(key)?.[0] ?? 0);
	const keys = Object.keys(Meta).filter((key) => isAddressKey(key.toLowerCase()));

	return keys
		.sort((a, b) => routeNumber(a) - routeNumber(b))
		.flatMap((key) => unlessInvalid(() => parseList(Meta[key] ?? "")))
		.flatMap((text) => unlessInvalid(() => [parseRouteAddress(text)]))
		.find(({ scheme, host }) => scheme.startsWith("http") && isPublicHost(host))?.host;
}

/** Returns nothing for an invalid label, which is reported with the service's routes. */
function unlessInvalid<Item>(parse: () => readonly Item[]): readonly Item[] {
	try {
		return parse();
	} catch (error) {
		if (error instanceof DiscoError && error.code === "ROUTE_INVALID") return [];
		throw error;
	}
}
