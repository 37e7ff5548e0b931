import { isDeepStrictEqual } from "node:util";
import { parseRouteAddress, type RouteAddress, wildcardForHost } from "../../../lib/routes/index.ts";
import { holdSecondsDefault } from "../options/hold.ts";
import { instanceName } from "./instance.ts";
import type { Claim } from "./labels.ts";
import { describePin } from "./primary.ts";
import { routerIdentity } from "./traefik-origins.ts";
import type { Departure, Owner, Primary, Route, RouteRecords } from "./types.ts";

/**
 * The share of the hold time after which a new service takes over an address. It is below 1, so that the new service
 * can still serve the oldest held requests.
 */
const newcomerShare = 0.8;

/**
 * Returns an address's place, which is the unit that a service owns. All schemes of a host and path share one place, so
 * that another service cannot take over just plain HTTP.
 */
export function placeName({ host, path, port, scope, wholePath }: RouteAddress): string {
	const owned = wholePath === "/" ? wholePath : path;
	return `${host}${scope === undefined ? "" : `@${scope}`}${port === 0 ? owned : `:${port}`}`;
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
 * Returns the service whose claims win a place; undefined if the place stays without instances. `keeper` is the
 * recorded owner, if it may still use the host. `previous` is one of the place's routes in the last table.
 */
export function chooseOwner(
	claims: readonly Claim[],
	keeper: string | undefined,
	previous: Route | undefined,
	nowMs: number,
): string | undefined {
	if (claims.some(({ instance }) => instance.Name === keeper)) return keeper;
	// This balancer has already given the place to another service, but has not recorded that yet.
	if (claims.some(({ instance }) => instance.Name === previous?.service)) return previous?.service;

	const isHeld = keeper !== undefined && nowMs < holdsUntilMs(previous ?? { vacantSinceMs: nowMs, options: {} }, nowMs);
	const candidates = isHeld ? successors(claims, previous, nowMs) : claims;
	const [oldest] = candidates.toSorted((a, b) => a.instance.CreateIndex - b.instance.CreateIndex);
	return oldest?.instance.Name;
}

/**
 * Returns the claims of a place's owner. They are followed by the claims of other services that have the same Traefik
 * router and the same options, or that are a renamed version being deployed.
 */
export function claimsOfOwner(claims: readonly Claim[], owner: string | undefined): readonly Claim[] {
	const own = claims.filter(({ instance }) => instance.Name === owner);

	const joined = claims.filter((claim) => {
		const { Name, Gate } = claim.instance;
		if (Name === owner) return false;
		if (Gate !== undefined && own.some(({ instance }) => instance.Gate?.Group === Gate.Group)) return true;

		const router = routerIdentity(claim);
		const isTwin = (other: Claim) =>
			routerIdentity(other) === router &&
			isDeepStrictEqual({ ...other.options, weight: 0 }, { ...claim.options, weight: 0 });
		return router !== undefined && own.some(isTwin);
	});
	return [...own, ...joined];
}

/**
 * Returns the claims that may take over a route that still holds requests, because an update seems to have renamed its
 * service.
 */
function successors(claims: readonly Claim[], route: Route | undefined, nowMs: number): readonly Claim[] {
	if (route === undefined) return [];
	const { instances, routers, groups, rivals } = captureDeparture(route, claims);

	const renamed = claims.filter(
		(claim) =>
			instances.includes(instanceName(claim.instance)) ||
			routers.includes(routerIdentity(claim) ?? "") ||
			groups.includes(claim.instance.Gate?.Group ?? ""),
	);
	if (renamed.length > 0 || nowMs < newcomerTakesOverAtMs(route, nowMs)) return renamed;
	return claims.filter(({ instance }) => !rivals.includes(instance.Name));
}

export function newcomerTakesOverAtMs(route: Route, nowMs: number): number {
	const sinceMs = route.vacantSinceMs ?? nowMs;
	return sinceMs + (holdsUntilMs(route, nowMs) - sinceMs) * newcomerShare;
}

/** Describes the situation in which a route lost its instances. `waiting` contains the claims of other services. */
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

/** Explains why another service does not get the owner's address, and when it would. */
export function describeRival(owner: string, route: Route | undefined, pinned: Primary | undefined): string {
	const reason = `the service ${owner} had this address first`;
	if (pinned !== undefined) return `${reason}, and ${describePin(pinned)}`;

	const risk = `${reason}, but this service takes it over if ${owner} stops for ${route?.options.hold ?? holdSecondsDefault} s`;
	// A reservation needs a host, and would also apply to the internal names of other projects.
	if (!route?.address.host || route.address.scope !== undefined) return risk;
	return `${risk}; "disco routes reserve ${route.address.host} ${owner}" prevents that`;
}
