import { RE2JSException } from "re2js";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { compileRe2 } from "../../lib/text/re2.ts";
import { type RouteAddress, wildcardForHost } from "../../protocol/routes/index.ts";
import { compareRouters, disabledByRouterText } from "../../protocol/routes/router-comparison.ts";
import type { Router, RouterMatch } from "../../protocol/routes/translated-routers.ts";
import { type Claim, withWarning } from "./labels.ts";
import { blockingReservation } from "./ownership.ts";
import { instanceRouters, isMatchForAddress, routersBehind, withPathsBelow } from "./traefik-origins.ts";
import type { RouteRecords } from "./types.ts";

/** Limits the number of hosts for which the result of a regular expression is cached. */
const hostsMax = 10_000;
const hostMatchers = new WeakMap<RouterMatch, (host: string) => boolean>();

/** Returns false if the match has a regular expression that rules the host out. A wildcard is never ruled out. */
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
 * Returns a function that finds a host's Traefik routers across all containers. The registrator cannot do this when it
 * translates labels, because it sees only one container's routers at a time.
 */
export function indexRouters(
	claims: readonly Claim[],
	reserved: RouteRecords["reserved"],
): (host: string) => HostRouters {
	if (claims.every(({ instance }) => instanceRouters(instance)?.length === 0)) return () => [];

	/**
	 * The routers, each with its service, under three kinds of keys: the host of the router's rule; `below *.DOMAIN`, so
	 * that a wildcard finds the routers of the hosts that it covers; and `~` for all routers that match a host pattern.
	 */
	const byHost = new Map<string, Map<Router, string>>();
	const seen = new Set<string>();

	for (const instance of new Set(claims.map((claim) => claim.instance))) {
		const routers = instanceRouters(instance) ?? [];
		// Replicas have the same routers, so only the first one is indexed.
		const identity = routers.length === 0 ? "" : JSON.stringify([instance.Name, routers]);
		if (seen.has(identity)) continue;
		seen.add(identity);

		for (const router of routers) {
			for (const { host } of router.matches) {
				const keys = host.startsWith("~") ? ["~"] : [host, `below ${wildcardForHost(host)}`];
				for (const key of keys) byHost.set(key, (byHost.get(key) ?? new Map()).set(router, instance.Name));
			}
		}
	}

	return (host) => {
		// A host competes with the routers of its wildcard, and a wildcard with the routers of the hosts below it.
		const relatedKey = wildcardForHost(host) ?? `below ${host}`;
		const candidates = [host, relatedKey, "~"].flatMap((key) => [...(byHost.get(key) ?? [])]);

		return candidates
			.filter(([, service]) => blockingReservation(service, host, reserved) === undefined)
			.map(([router]) => ({ ...router, matches: router.matches.filter((match) => mayMatch(match, host)) }));
	};
}

/**
 * Restricts one host's claims that were translated from Traefik, so that they do not serve what Traefik would reject.
 */
export function withTraefikRouters(claims: readonly Claim[], routers: HostRouters): readonly Claim[] {
	return claims.flatMap((original) => {
		const isContested = original.address?.wholePath !== undefined && hasCompetingMatch(original.address, routers);
		const claim = isContested ? withPathsBelow(original) : original;

		const { instance, address, problem, redirectTo } = claim;
		if (address === undefined || problem !== undefined || redirectTo !== undefined) return claim;
		const ownRouters = instanceRouters(instance);
		if (ownRouters === undefined) return { ...claim, problem: "its Meta keys translated_routers_* are corrupt" };
		return ownRouters.length === 0 ? claim : applyPriorities(claim, address, routers);
	});
}

/**
 * Returns whether the address of an exact `Path` matcher is also claimed by a prefix matcher, or by a different
 * spelling of the path. Only one router can get the address. If it is the exact one, it must reject the other paths
 * instead of letting them fall through to a shorter route.
 */
function hasCompetingMatch(address: RouteAddress, all: readonly Router[]): boolean {
	const competingMatches = all.flatMap(({ matches }) => matches.filter((match) => isMatchForAddress(match, address)));
	return competingMatches.some(({ isExactPath, path }) => !isExactPath || path.toLowerCase() !== address.wholePath);
}

/**
 * Compares a claim's routers with all routers of its host, and drops, disables or narrows the claim where another
 * router would win.
 */
function applyPriorities(claim: Claim, address: RouteAddress, all: readonly Router[]): Claim | [] {
	const ownRouters = routersBehind(claim.instance, address);
	const scheme = address.scheme === "https" ? "https" : "http";
	const results = ownRouters.map(({ router, match }) => ({
		router,
		...compareRouters({ ...router, scheme }, match, all),
	}));

	let result = claim;
	// `disabledBy` is a router that protected all of these requests in Traefik in a way that this claim does not.
	// `replacedBy` is a router that received them all.
	for (const { router, disabledBy, replacedBy } of results) {
		// Drop the claim, so that the router's HTTPS route redirects HTTP.
		if (disabledBy !== undefined && scheme === "http" && router.scheme === "https") return [];
		if (disabledBy !== undefined) return { ...claim, problem: disabledByRouterText(router, disabledBy) };
		if (replacedBy === undefined) continue;
		const text = `Traefik router ${router.name} is served here, although ${replacedBy.name} has a higher priority`;
		result = withWarning(result, text);
	}

	// Restrict the claim's paths: `except` lists the prefixes that another router protects, and `only` the exact
	// spellings that it may serve, where an empty list allows all.
	const sorted = (paths: readonly string[]) => [...new Set(paths)].sort();
	const except = sorted(results.flatMap((each) => each.except));
	const only = results.some((each) => each.only === undefined)
		? []
		: sorted(results.flatMap((each) => each.only ?? []));
	if (except.length === 0 && only.length === 0) return result;
	return { ...result, options: { ...claim.options, leftToOthers: { except, only } } };
}
