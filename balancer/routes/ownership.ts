import { isDeepStrictEqual } from "node:util";
import {
	parseRouteAddress,
	type RouteAddress,
	routeAddressText,
	wildcardForHost,
} from "../../protocol/routes/index.ts";
import { holdSecondsDefault } from "../options/hold.ts";
import { instanceName } from "./instance.ts";
import { isInternalHttpName } from "./internal-names.ts";
import type { Claim } from "./labels.ts";
import { describePin } from "./primary.ts";
import { routerIdentity } from "./traefik-origins.ts";
import type { Departure, Owner, Primary, Route, RouteRecords } from "./types.ts";

// Decides which service gets an address that several services claim. The unit of ownership is called a place: an
// address without its scheme. The service that had a place first keeps it. If that service loses all its instances, its
// route holds requests for a while (`ROUTE_HOLD`), and only a likely successor can take the place over during that
// time. A service that was refused while the owner had instances does not get the place afterwards either.

/**
 * The fraction of the hold time after which a newly started service takes over an address. It is below 1, so that the
 * new service can still serve the oldest held requests.
 */
const takeoverFraction = 0.8;

/**
 * Returns an address's place, such as `example.com/api` or `db.internal@shop:5432`. All schemes of a host and path
 * share one place, so that another service cannot take over just plain HTTP.
 */
export function placeName({ host, path, port, scope, wholePath }: RouteAddress): string {
	// A route for exactly `/` is a separate place from the route for the whole host, whose path is empty.
	const ownedPath = wholePath === "/" ? wholePath : path;
	const scopeSuffix = scope === undefined ? "" : `@${scope}`;
	return `${host}${scopeSuffix}${port === 0 ? ownedPath : `:${port}`}`;
}

export function hostOfPlace(place: string): string {
	return place.replace(/[/:@].*/, "");
}

/**
 * Returns the host or wildcard whose reservation bars the service from this host; undefined if the service may use it.
 */
export function blockingReservation(
	service: string,
	host: string,
	reserved: RouteRecords["reserved"],
): string | undefined {
	const name = reserved.has(host) ? host : (wildcardForHost(host) ?? "");
	return reserved.get(name)?.includes(service) === false ? name : undefined;
}

/** Returns the time until which a route without instances holds requests. Until then, no other service may take it. */
export function holdsUntilMs(
	{ vacantSinceMs, options }: Pick<Route, "vacantSinceMs" | "options">,
	nowMs: number,
): number {
	return (vacantSinceMs ?? nowMs) + (options.hold ?? holdSecondsDefault) * 1000;
}

/**
 * Returns the service whose claims win a place; undefined if the place stays without instances. `currentOwner` is the
 * recorded owner, unless a reservation now bars it from the host. `previous` is one of the place's routes in the last
 * table. `rivals` are the services that the record excludes.
 */
export function chooseOwner(
	claims: readonly Claim[],
	currentOwner: string | undefined,
	previous: Route | undefined,
	nowMs: number,
	rivals: readonly string[] = [],
): string | undefined {
	if (claims.some(({ instance }) => instance.Name === currentOwner)) return currentOwner;
	// This balancer has already given the place to another service, but has not recorded that yet.
	if (claims.some(({ instance }) => instance.Name === previous?.service)) return previous?.service;

	// The owner has no instances. While its route holds requests, only a successor may take over. After that, the service
	// that registered first wins.
	const vacantRoute = previous ?? { vacantSinceMs: nowMs, options: {} };
	const isHeld = currentOwner !== undefined && nowMs < holdsUntilMs(vacantRoute, nowMs);
	const departure = previous && captureDeparture(previous, claims);
	const eligible = claims.filter((claim) => !rivals.includes(claim.instance.Name) || replacesOwner(claim, departure));
	const candidates = isHeld ? findSuccessors(eligible, previous, nowMs) : eligible;
	const [oldest] = candidates.toSorted((a, b) => a.instance.CreateIndex - b.instance.CreateIndex);
	return oldest?.instance.Name;
}

/**
 * Returns the claims that serve a place: those of its owner, followed by those of other services that count as the same
 * application. Such a service is either a renamed version that is being deployed, or has the same Traefik router and
 * the same options.
 */
export function claimsOfOwner(claims: readonly Claim[], owner: string | undefined): readonly Claim[] {
	const ownerClaims = claims.filter(({ instance }) => instance.Name === owner);

	const equivalentClaims = claims.filter((claim) => {
		const { Name, Gate } = claim.instance;
		if (Name === owner) return false;
		if (Gate !== undefined && ownerClaims.some(({ instance }) => instance.Gate?.Group === Gate.Group)) return true;

		const router = routerIdentity(claim);
		const isEquivalent = (other: Claim) =>
			routerIdentity(other) === router &&
			isDeepStrictEqual({ ...other.options, weight: 0 }, { ...claim.options, weight: 0 });
		return router !== undefined && ownerClaims.some(isEquivalent);
	});
	return [...ownerClaims, ...equivalentClaims];
}

/**
 * Returns the claims that may take over a route that still holds requests. A service that looks like the previous one
 * under a new name (same container, Traefik router or deployment group) may do so immediately. Any other service has to
 * wait for most of the hold time, and is excluded if it was already competing for the address.
 */
function findSuccessors(claims: readonly Claim[], route: Route | undefined, nowMs: number): readonly Claim[] {
	if (route === undefined) return [];
	const departure = captureDeparture(route, claims);
	const { routers, rivals } = departure;

	const renamed = claims.filter(
		(claim) => replacesOwner(claim, departure) || routers.includes(routerIdentity(claim) ?? ""),
	);
	if (renamed.length > 0 || nowMs < newcomerTakesOverAtMs(route, nowMs)) return renamed;
	return claims.filter(({ instance }) => !rivals.includes(instance.Name));
}

/** Returns whether the user has put this instance in the owner's place: as the same container, or by a deployment. */
function replacesOwner({ instance }: Claim, departure: Departure | undefined): boolean {
	const { instances = [], groups = [] } = departure ?? {};
	return instances.includes(instanceName(instance)) || groups.includes(instance.Gate?.Group ?? "");
}

/** Returns the time at which a newly started service may take over a route that has no instances. */
export function newcomerTakesOverAtMs(route: Route, nowMs: number): number {
	const sinceMs = route.vacantSinceMs ?? nowMs;
	return sinceMs + (holdsUntilMs(route, nowMs) - sinceMs) * takeoverFraction;
}

/**
 * Records who served a route when it lost its instances, so that a renamed service can be recognized later. `waiting`
 * contains the claims of other services.
 */
export function captureDeparture(route: Route, waiting: readonly Claim[]): Departure {
	if (route.departure !== undefined) return route.departure;
	return {
		instances: route.claims.map(({ instance }) => instanceName(instance)),
		routers: route.claims.flatMap((claim) => routerIdentity(claim) ?? []),
		groups: route.claims.flatMap(({ instance }) => instance.Gate?.Group ?? []),
		rivals: [...new Set(waiting.map(({ instance }) => instance.Name))],
	};
}

/** Returns the address in an owner's record. Error: `ROUTE_INVALID`. */
export function ownedAddress({ Address, Project }: Owner): RouteAddress {
	return { ...parseRouteAddress(Address), ...(Project !== undefined && { scope: Project }) };
}

/** Explains why another service does not get the owner's address, and how to give it the address. */
export function describeAddressConflict(owner: string, address: RouteAddress, pinned: Primary | undefined): string {
	const reason = `the service ${owner} had this address first`;
	if (pinned !== undefined) return `${reason}, and ${describePin(pinned)}`;

	const project = address.scope === undefined ? "" : `-project=${address.scope} `;
	const handOver = `to hand it over, stop ${owner} and run "disco routes remove ${project}${routeAddressText(address)}"`;
	if (address.scope !== undefined || !isInternalHttpName(address)) return `${reason}; ${handOver}`;
	return `${reason}; to give another Compose project its own name, set ROUTE_CALLERS=project there; ${handOver}`;
}
