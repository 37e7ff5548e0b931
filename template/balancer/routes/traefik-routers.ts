import { RE2JSException } from "re2js";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { type RouteAddress, wildcardForHost } from "../../../lib/routes/index.ts";
import { compareRouters, disabledByRouterText } from "../../../lib/routes/router-comparison.ts";
import type { Router, RouterMatch } from "../../../lib/routes/translated-routers.ts";
import { compileRe2 } from "../../../lib/text/re2.ts";
import { type Claim, withWarning } from "./labels.ts";
import { blockingReservation } from "./ownership.ts";
import { hasAddress, instanceRouters, routersBehind, withPathsBelow } from "./traefik-origins.ts";
import type { RouteRecords } from "./types.ts";

/** Limits the number of hosts for which the result of a regular expression is cached. */
const hostsMax = 10_000;
const hostMatchers = new WeakMap<RouterMatch, (host: string) => boolean>();

/** Returns false if the regular expression of a match rules a host out. */
function mayMatch(match: RouterMatch, host: string): boolean {
	if (match.regexp === undefined || host.startsWith("*")) return true;
	const test = hostMatchers.get(match) ?? compileHostMatcher(match.regexp);
	hostMatchers.set(match, test);
	return test(host);
}

function compileHostMatcher(regexp: string): (host: string) => boolean {
	const results = new BoundedMap<string, boolean>({ entriesMax: hostsMax });

	try {
		const pattern = compileRe2(regexp);
		return (host) => {
			const result = results.get(host) ?? pattern.matcher(host).find();
			results.set(host, result);
			return result;
		};
	} catch (error) {
		// Traefik drops a router with invalid syntax. An expression that is merely too large for us may match any host.
		return () => !(error instanceof RE2JSException);
	}
}

/** The routers that can match a host. */
export type HostRouters = readonly Router[];

/**
 * Returns a function that finds a host's routers across all containers. The registrator cannot do this, because it sees
 * only one container's routers at a time.
 */
export function indexRouters(
	claims: readonly Claim[],
	reserved: RouteRecords["reserved"],
): (host: string) => HostRouters {
	if (claims.every(({ instance }) => instanceRouters(instance)?.length === 0)) return () => [];

	/** The service of each router, by host. Routers that match a host pattern are under the key `~`. */
	const byHost = new Map<string, Map<Router, string>>();
	const seen = new Set<string>();

	for (const instance of new Set(claims.map((claim) => claim.instance))) {
		const routers = instanceRouters(instance) ?? [];
		// Replicas have the same routers.
		const identity = routers.length === 0 ? "" : JSON.stringify([instance.Name, routers]);
		if (seen.has(identity)) continue;
		seen.add(identity);

		for (const router of routers) {
			for (const { host } of router.matches) {
				const own = host.startsWith("~") ? ["~"] : [host, `below ${wildcardForHost(host)}`];
				for (const key of own) byHost.set(key, (byHost.get(key) ?? new Map()).set(router, instance.Name));
			}
		}
	}

	return (host) =>
		[host, wildcardForHost(host) ?? `below ${host}`, "~"].flatMap((key) =>
			[...(byHost.get(key) ?? [])].flatMap(([router, service]) =>
				blockingReservation(service, host, reserved) === undefined
					? { ...router, matches: router.matches.filter((match) => mayMatch(match, host)) }
					: [],
			),
		);
}

/**
 * Restricts one host's claims that were translated from Traefik, so that they do not serve what Traefik would reject.
 */
export function withTraefikRouters(claims: readonly Claim[], routers: HostRouters): readonly Claim[] {
	return claims.flatMap((given) => {
		const isShared = given.address?.wholePath !== undefined && sharesAddress(given.address, routers);
		const claim = isShared ? withPathsBelow(given) : given;

		const { instance, address, problem, redirectTo } = claim;
		if (address === undefined || problem !== undefined || redirectTo !== undefined) return claim;
		const own = instanceRouters(instance);
		if (own === undefined) return { ...claim, problem: "its Meta keys translated_routers_* are corrupt" };
		return own.length === 0 ? claim : applyPriorities(claim, address, routers);
	});
}

/**
 * Returns whether other paths compete for the address of a `Path` matcher. If their router loses the address, those
 * paths must not fall through to a shorter route.
 */
function sharesAddress(address: RouteAddress, all: readonly Router[]): boolean {
	const rivals = all.flatMap(({ matches }) => matches.filter((match) => hasAddress(match, address)));
	return rivals.some(({ isWhole, path }) => !isWhole || path.toLowerCase() !== address.wholePath);
}

/**
 * Compares a claim's routers with all routers of its host, and drops, disables or narrows the claim where another
 * router would win.
 */
function applyPriorities(claim: Claim, address: RouteAddress, all: readonly Router[]): Claim | [] {
	const own = routersBehind(claim.instance, address);
	const scheme = address.scheme === "https" ? "https" : "http";
	const results = own.map(({ router, match }) => ({ router, ...compareRouters({ ...router, scheme }, match, all) }));

	let result = claim;
	for (const { router, closedBy, replacedBy } of results) {
		// Drop the claim, so that the router's HTTPS route redirects HTTP.
		if (closedBy !== undefined && scheme === "http" && router.scheme === "https") return [];
		if (closedBy !== undefined) return { ...claim, problem: disabledByRouterText(router, closedBy) };
		if (replacedBy === undefined) continue;
		const text = `Traefik router ${router.name} is served here, although ${replacedBy.name} has a higher priority`;
		result = withWarning(result, text);
	}

	const sorted = (paths: readonly string[]) => [...new Set(paths)].sort();
	const except = sorted(results.flatMap((each) => each.except));
	const only = results.some((each) => each.only === undefined)
		? []
		: sorted(results.flatMap((each) => each.only ?? []));
	if (except.length === 0 && only.length === 0) return result;
	return { ...result, options: { ...claim.options, leftToOthers: { except, only } } };
}
