import { isDeepStrictEqual } from "node:util";
import { externalNode, type RouteAddress, routeAddressText } from "../../protocol/routes/index.ts";
import type { RouteOptions } from "../options/list.ts";
import { checkClaim } from "./claim-problem.ts";
import type { Claim } from "./labels.ts";
import { BackendNumbers } from "./numbers.ts";
import { recordOtherProjects } from "./other-projects.ts";
import {
	blockingReservation,
	captureDeparture,
	chooseOwner,
	claimsOfOwner,
	describeAddressConflict,
	holdsUntilMs,
	hostOfPlace,
	newcomerTakesOverAtMs,
	ownedAddress,
	placeName,
} from "./ownership.ts";
import { findPrimary, firstPrimary, pinnedPrimary, primaryToRecord } from "./primary.ts";
import { mergeProtection } from "./protection.ts";
import { afterExpiry, recordRivals } from "./rivals.ts";
import { recordStandbys, withStandbys } from "./succession.ts";
import type { Owner, Primary, Route, RouteRecords, RouteSettings, RouteTable } from "./types.ts";

// Builds the route table. A claim is an instance's request to serve an address. Claims compete for a place, which is an
// address without its scheme, and each place goes to one service, its owner. A route is vacant while its owner has no
// instances.

/** How long a vacant route is kept. */
const keepVacantMs = 600_000;
/** How long a route is kept after its instance, a host outside Docker, was removed from the catalog. */
const keepRemovedMs = 2_000;
const previousOptionsMax = 4;

export interface TableInput {
	readonly claims: Iterable<Claim>;
	readonly records: Omit<RouteRecords, "sets">;
	readonly settings: RouteSettings;
	/** The routes of the last table. */
	readonly previous: RouteTable["routes"];
	/** The backend numbers of the last table (see `backendNumbersByKey`), and its number of backends. */
	readonly numbers: ReadonlyMap<string, number>;
	readonly backendCount: number;
	readonly nowMs: number;
}

/** The claims and previous routes of one place. */
interface Place {
	readonly claims: Claim[];
	readonly previous: Route[];
}

/**
 * Turns claims, records and settings into routes, with a reason for each claim that it leaves out
 * (docs/reference/routes.md). It is a pure function.
 */
export function buildTable(input: TableInput): RouteTable {
	const { nowMs } = input;
	const numbers = new BackendNumbers(input.numbers, input.backendCount);
	const refused: Claim[] = [];
	const routes = new Map<string, Route>();
	const owners = new Map<string, Owner>();
	let expiresAtMs = Number.POSITIVE_INFINITY;

	for (const [name, place] of groupByPlace(input, refused)) {
		const decision = decidePlace(name, place, input, numbers);
		for (const route of decision.routes) routes.set(route.key, route);
		for (const claim of decision.refused) refused.push(claim);
		if (decision.owner !== undefined) owners.set(name, decision.owner);

		expiresAtMs = Math.min(expiresAtMs, nextTakeoverMs(decision.routes, decision.refused, nowMs));
	}

	refuseShadowingRoutes(routes, refused);
	recordOtherProjects(owners, input.records.owners, { routes, refused });
	const authServices = assignAuthBackends(routes, numbers);
	for (const route of routes.values()) expiresAtMs = Math.min(expiresAtMs, nextVacancyChangeMs(route, nowMs));

	return { routes, refused, authServices, backendCount: numbers.count(), owners, expiresAtMs };
}

/**
 * Returns when another service that is waiting for a vacant place may take it over, because the table must be rebuilt
 * then. Returns infinity if no takeover is ahead.
 */
function nextTakeoverMs(placeRoutes: readonly Route[], waitingClaims: readonly Claim[], nowMs: number): number {
	const [firstRoute] = placeRoutes;
	if (firstRoute?.vacantSinceMs === undefined || waitingClaims.length === 0) return Number.POSITIVE_INFINITY;

	const takeoverMs = newcomerTakesOverAtMs(firstRoute, nowMs);
	return takeoverMs > nowMs ? takeoverMs : Number.POSITIVE_INFINITY;
}

/**
 * Returns when a vacant route changes next: it first stops holding requests, and is removed later. Returns infinity if
 * the route is not vacant.
 */
function nextVacancyChangeMs(route: Route, nowMs: number): number {
	if (route.vacantSinceMs === undefined) return Number.POSITIVE_INFINITY;
	return route.isAvailable ? holdsUntilMs(route, nowMs) : route.vacantSinceMs + keepVacantMs;
}

/** Assigns a backend number to each forward auth service that the routes use. */
function assignAuthBackends(routes: ReadonlyMap<string, Route>, numbers: BackendNumbers): Map<string, number> {
	const numberByService = new Map<string, number>();
	for (const route of routes.values()) {
		for (const { service } of route.options.forwardAuth ?? [])
			if (!numberByService.has(service)) numberByService.set(service, numbers.assign(authKey(service)));
	}
	return numberByService;
}

/**
 * Decides which service gets a place. Returns the place's routes, the refused claims of other services, and the owner
 * record to store.
 */
function decidePlace(name: string, place: Place, input: TableInput, numbers: BackendNumbers) {
	const { claims, previous } = place;
	const { records, nowMs } = input;
	const recorded = records.owners.get(name);
	const lastOwner = recorded?.Service ?? previous[0]?.service;
	const mayKeep =
		lastOwner !== undefined && blockingReservation(lastOwner, hostOfPlace(name), records.reserved) === undefined;

	// A pinned primary is the one instance, such as a database, that the owner record ties the address to. Its service
	// keeps the place even while that instance is stopped.
	const pinned = mayKeep ? pinnedPrimary(claims, recorded) : undefined;
	// Nothing is held for the owner of a route that has expired, or that the user has removed.
	const isReleased = recorded === undefined ? previous[0]?.wasRecorded : recorded.HasExpired;
	const hasReturned = claims.some(({ instance }) => instance.Name === lastOwner);
	const currentOwner = mayKeep && (!isReleased || hasReturned) ? lastOwner : undefined;
	const service =
		pinned === undefined
			? chooseOwner(claims, currentOwner, previous[0], nowMs, mayKeep ? recorded?.Rivals : [])
			: (findPrimary(claims, pinned)?.instance.Name ?? lastOwner);

	const ownerClaims = claimsOfOwner(claims, service);
	const routes =
		ownerClaims.length > 0
			? servedRoutes(ownerClaims, pinned, input, numbers)
			: vacantRoutes(place, recorded, numbers, nowMs);
	const [firstRoute] = routes;

	const losingClaims =
		ownerClaims.length === claims.length ? [] : claims.filter((claim) => !ownerClaims.includes(claim));
	const refused = losingClaims.map((claim) => ({
		...claim,
		problem: describeAddressConflict(service ?? lastOwner ?? "", claim.address as RouteAddress, pinned),
	}));

	let owner = ownerRecord(firstRoute, recorded, pinned);
	if (owner && firstRoute && ownerClaims.length > 0) owner = recordRivals(owner, recorded, firstRoute, losingClaims);
	return { routes, refused, owner: owner && recordStandbys(owner, claims) };
}

/**
 * Returns the owner record to store for a place with this route, or undefined if it needs none. A record with a pinned
 * primary or with rivals is kept even after the route has expired.
 */
function ownerRecord(
	route: Route | undefined,
	recorded: Owner | undefined,
	pinned: Primary | undefined,
): Owner | undefined {
	if (route === undefined) return pinned === undefined ? afterExpiry(recorded) : recorded;
	if (route.vacantSinceMs !== undefined) return recorded;
	// A route for exactly `/` gets no record, because its address would be read back as that of the whole host.
	if (route.address.wholePath === "/") return undefined;

	const { address, service } = route;
	const primary = primaryToRecord(route, pinned, recorded?.Primary);
	if (recorded?.Service === service && recorded.Primary === primary) return recorded;
	const owner = {
		Service: service,
		Address: routeAddressText(address),
		...(address.scope !== undefined && { Project: address.scope }),
	};
	if (primary === undefined) return owner;
	if (primary === recorded?.Primary) return { ...recorded, ...owner };
	return withStandbys({ ...owner, Primary: primary }, recorded?.Standbys ?? []);
}

/** Returns the numbers of a table's backends, for the next table. */
export function backendNumbersByKey({ routes, authServices }: RouteTable): ReadonlyMap<string, number> {
	const numbers = new Map<string, number>();
	for (const { key, number } of routes.values()) numbers.set(key, number);
	for (const [service, number] of authServices) numbers.set(authKey(service), number);
	return numbers;
}

/**
 * Returns the key of an address in HAProxy's map, such as `https://example.com/api/`. HAProxy looks a request up as
 * `SCHEME://HOST/PATH/?`, and uses the longest key that is a prefix of that. No request matches a key with a scope; the
 * route's callers get their own map entries instead.
 */
export function routeMapKey({ scheme, host, path, port, scope, wholePath }: RouteAddress): string {
	// A route for exactly one path (`wholePath`) needs a key that longer paths do not begin with. The lookup merges
	// repeated slashes before it appends "/?", so "PATH/?" matches only PATH, and "PATH//" only PATH with a trailing
	// slash.
	let end = "";
	if (wholePath !== undefined) end = wholePath === path ? "?" : "/";

	const prefix = scope === undefined ? "" : `${scope}@`;
	const portOrPath = scheme === "tcp" ? `:${port}` : path;
	return `${prefix}${scheme}://${host}${portOrPath}/${end}`;
}

function authKey(service: string): string {
	return `auth://${service}`;
}

/**
 * Groups claims, previous routes and owners by place. Claims with no valid address, or with a host reserved for others,
 * are added to `refused`.
 */
function groupByPlace({ claims, records, previous }: TableInput, refused: Claim[]): ReadonlyMap<string, Place> {
	const places = new Map<string, Place>();
	const ensurePlace = (name: string) => {
		const place = places.get(name) ?? { claims: [], previous: [] };
		places.set(name, place);
		return place;
	};

	for (const claim of claims) {
		const { address, instance } = claim;
		const reservation = address && blockingReservation(instance.Name, address.host, records.reserved);
		if (address === undefined) refused.push(claim);
		else if (reservation === undefined) ensurePlace(placeName(address)).claims.push(claim);
		else {
			const services = records.reserved.get(reservation)?.join(", ") || "no service";
			refused.push({ ...claim, problem: `${reservation} is reserved for ${services}`, isReserved: true });
		}
	}

	for (const route of previous.values()) ensurePlace(placeName(route.address)).previous.push(route);
	for (const name of records.owners.keys()) ensurePlace(name);
	return places;
}

/**
 * Builds the routes of a place from its owner's claims, one for each map key. For example, HTTP and HTTPS have separate
 * routes.
 */
function servedRoutes(
	ownerClaims: readonly Claim[],
	pinned: Primary | undefined,
	input: TableInput,
	numbers: BackendNumbers,
): readonly Route[] {
	return [...checkAndGroupByKey(ownerClaims, input)].map(([key, keyClaims]) => {
		const previous = input.previous.get(key);
		// Reuse an unchanged route, because data derived from a route is cached by object identity.
		if (previous !== undefined && isRouteUnchanged(previous, keyClaims, pinned)) return previous;

		const [{ address, instance }] = keyClaims as [Claim];
		const claims = withoutDuplicates(keyClaims);
		const { primary, deciding, others } = chooseDecidingClaim(claims, address, pinned);
		const options = deciding === undefined ? (previous?.options ?? {}) : mergeProtection(deciding, others);

		return {
			key,
			address: address as RouteAddress,
			service: instance.Name,
			number: numbers.assign(key),
			claims,
			options,
			primary,
			previousOptions: previousOptions(previous, options),
			redirectTo: deciding?.redirectTo,
			vacantSinceMs: undefined,
			isAvailable: deciding !== undefined,
		};
	});
}

/** Groups claims by their map key, and adds a problem to each one that this balancer cannot serve. */
function checkAndGroupByKey(claims: readonly Claim[], input: TableInput): ReadonlyMap<string, Claim[]> {
	const byKey = new Map<string, Claim[]>();
	for (const claim of claims) {
		const key = routeMapKey(claim.address as RouteAddress);
		const keyClaims = byKey.get(key) ?? [];
		byKey.set(key, keyClaims);
		keyClaims.push(checkClaim(claim, input.records.users, input.settings));
	}
	return byKey;
}

/** Returns whether a route has exactly these claims, and either has no primary or has the pinned one. */
function isRouteUnchanged(route: Route, claims: readonly Claim[], pinned: Primary | undefined): boolean {
	const hasSameClaims =
		route.claims.length === claims.length && claims.every((claim, at) => claim === route.claims[at]);
	return hasSameClaims && (route.primary === undefined || route.primary === pinned);
}

/**
 * Chooses the claim that a route takes its options from (`deciding`), the claims that only add their protection
 * (`others`), and the route's primary if it needs one. `deciding` is undefined if no eligible claim is valid.
 */
function chooseDecidingClaim(claims: readonly Claim[], address: RouteAddress | undefined, pinned: Primary | undefined) {
	const ranked = rankClaims(claims);
	// An internal TCP name is often a database, so it uses a single instance unless `ROUTE_BALANCE` is set.
	const needsPrimary = address?.scheme === "tcp" && address.host !== "" && !ranked[0]?.options.balance;
	const primary = needsPrimary ? (pinned ?? firstPrimary(claims)) : undefined;

	// A primary decides alone, because the labels of a standby instance must not change who can reach the primary.
	const primaryClaim = findPrimary(claims, primary);
	const [deciding, ...others] = primaryClaim === undefined ? ranked : rankClaims([primaryClaim]);
	return { primary, deciding, others };
}

/**
 * Keeps one claim per instance. An instance that claims an address twice with different options does not serve it,
 * because either claim could be the wrong one.
 */
function withoutDuplicates(claims: readonly Claim[]): readonly Claim[] {
	const byInstance = new Map<Claim["instance"], Claim>();
	for (const claim of claims) {
		const firstClaim = byInstance.get(claim.instance) ?? claim;
		const differs = firstClaim !== claim && JSON.stringify(firstClaim.options) !== JSON.stringify(claim.options);
		const conflict = differs ? "it claims this address twice, with different options" : undefined;

		const problem = firstClaim.problem ?? claim.problem ?? conflict;
		const isNewProblem = problem !== undefined && problem !== firstClaim.problem;
		byInstance.set(claim.instance, isNewProblem ? { ...firstClaim, problem } : firstClaim);
	}
	return [...byInstance.values()];
}

/**
 * Returns the claims whose options count: the healthy ones, or all valid ones if none is healthy. Claims that get
 * requests come before idle ones, and newer claims before older ones.
 */
export function rankClaims(claims: readonly Claim[]): readonly Claim[] {
	const valid = claims.filter(({ problem }) => problem === undefined);
	const healthy = valid.filter(({ instance }) => instance.Status === "passing" || instance.Status === "warning");
	const idleRank = ({ instance, options }: Claim) =>
		Number(options.weight === 0 || instance.Link?.way === "down" || instance.Gate?.Role === "waits");

	const candidates = healthy.length > 0 ? healthy : valid;
	return candidates.sort((a, b) => idleRank(a) - idleRank(b) || b.instance.ModifyIndex - a.instance.ModifyIndex);
}

/**
 * Returns the route's last few options that differ from the current ones. HAProxy may still be applying one of them.
 */
function previousOptions(previous: Route | undefined, options: RouteOptions): readonly RouteOptions[] {
	if (previous === undefined) return [];

	const history = [previous.options, ...previous.previousOptions];
	return history.filter((each) => !isDeepStrictEqual(each, options)).slice(0, previousOptionsMax);
}

/** Returns whether a route has been vacant for so long that it leaves the table by itself. */
export function hasExpired({ vacantSinceMs = Infinity }: Pick<Route, "vacantSinceMs">, nowMs: number): boolean {
	return nowMs >= vacantSinceMs + keepVacantMs;
}

/** Returns the routes to keep for a place whose owner has no instances. */
function vacantRoutes(
	{ claims, previous }: Place,
	recorded: Owner | undefined,
	numbers: BackendNumbers,
	nowMs: number,
): readonly Route[] {
	if (recorded?.HasExpired) return [];

	// Without a previous route, as after a restart of the balancer, the route is restored from its owner record.
	const isRestored = previous.length === 0 && recorded !== undefined && recorded.Primary === undefined;
	const before = isRestored ? [routeFromOwnerRecord(recorded, numbers)] : previous;
	const wasRecorded = recorded !== undefined;

	return before.flatMap((route) => {
		// If the owner record has disappeared, the user has run `disco routes remove`, so drop the route now.
		if (route.wasRecorded && !wasRecorded) return [];

		// A host outside Docker leaves the catalog only when it is removed, so no successor is expected. Its vacancy is
		// backdated, so that the route expires after `keepRemovedMs`.
		const wasRemoved = route.claims[0]?.instance.Node === externalNode;
		const vacantSinceMs = route.vacantSinceMs ?? (wasRemoved ? nowMs - keepVacantMs + keepRemovedMs : nowMs);
		if (hasExpired({ vacantSinceMs }, nowMs)) return [];

		const isAvailable = nowMs < holdsUntilMs({ ...route, vacantSinceMs }, nowMs);
		const isUnchanged =
			route.vacantSinceMs !== undefined && route.isAvailable === isAvailable && route.wasRecorded === wasRecorded;
		if (isUnchanged) return [route];

		const departure = captureDeparture(route, claims);
		return [{ ...route, claims: [], departure, wasRecorded, vacantSinceMs, isAvailable }];
	});
}

function routeFromOwnerRecord(owner: Owner, numbers: BackendNumbers): Route {
	const address = ownedAddress(owner);
	const key = routeMapKey(address);
	return {
		key,
		address,
		service: owner.Service,
		number: numbers.assign(key),
		claims: [],
		options: {},
		previousOptions: [],
		redirectTo: undefined,
		vacantSinceMs: undefined,
		isAvailable: true,
	};
}

/**
 * Moves each `tls://` route whose host also has HTTPS routes to `refused`, because it would take all their connections.
 */
function refuseShadowingRoutes(routes: Map<string, Route>, refused: Claim[]): void {
	const tlsRoutes = [...routes.values()].filter(({ address }) => address.scheme === "tls");
	if (tlsRoutes.length === 0) return;

	const httpsHosts = new Set(
		[...routes.values()].flatMap(({ address }) => (address.scheme === "https" ? [address.host] : [])),
	);

	for (const { key, address, claims } of tlsRoutes) {
		if (!httpsHosts.has(address.host)) continue;
		routes.delete(key);
		refused.push(...claims.map((claim) => ({ ...claim, problem: `${address.host} also has an HTTPS route` })));
	}
}
