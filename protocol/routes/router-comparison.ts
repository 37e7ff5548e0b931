/**
 * Compares a route with the Traefik routers that it was translated from, because the two choose differently among
 * overlapping rules. Traefik picks the matching router with the highest priority, and compares paths as plain text. A
 * balancer picks the route with the longest path, and compares whole segments regardless of their case or encoding. So
 * a request that a protected router received in Traefik could reach an unprotected route here.
 */
import { wildcardForHost } from "./index.ts";
import type { Router, RouterMatch } from "./translated-routers.ts";

/** The restrictions that keep a route from serving any request that Traefik would have rejected. */
export interface Comparison {
	/**
	 * A router that, in Traefik, applies a protection to all of the route's requests that the route itself lacks. The
	 * route must then be disabled.
	 */
	readonly disabledBy: Router | undefined;
	/**
	 * A router with a higher priority that has a route too and that, in Traefik, receives all of this route's requests.
	 */
	readonly replacedBy: Router | undefined;
	/** The path prefixes, in lowercase, that the route must not serve because another router protects them. */
	readonly except: readonly string[];
	/**
	 * The only path prefixes that the route may serve, in their exact spelling, or undefined if it may serve any
	 * spelling.
	 */
	readonly only: readonly string[] | undefined;
}

/** Returns the path of the route for a match. */
export function routePath({ path }: RouterMatch): string {
	return path.toLowerCase().replace(/\/$/, "");
}

/**
 * Returns whether a match is ``Path(`/`)``, which matches only the root. Its route coexists with the route for the
 * whole host.
 */
export function isStartPage({ path, isExactPath }: RouterMatch): boolean {
	return path === "" && isExactPath === true;
}

/** Returns whether a router lacks a protection that another one has. */
export function lacksProtection(router: Router, other: Router): boolean {
	return other.protections.some((each) => !router.protections.includes(each));
}

/** Returns the problem message for a route that is disabled because of another router. */
export function disabledByRouterText(router: Router, disabledBy: Router): string {
	return `Traefik router ${router.name}: router ${disabledBy.name} may reject or redirect the same requests, and its priority may be equal or higher`;
}

/**
 * Compares the route for `ownMatch`, which is one of the matches of `router`, with `routers`, which may include
 * `router` itself.
 */
export function compareRouters(router: Router, ownMatch: RouterMatch, routers: Iterable<Router>): Comparison {
	const path = routePath(ownMatch);
	let disabledBy: Router | undefined;
	let replacedBy: Router | undefined;
	let overlapsProtectedRouter = false;
	const except = new Set<string>();
	const servedPrefixes = new Set([ownMatch.path]);

	for (const other of routers) {
		if (other.scheme !== router.scheme && !other.mayUseBothSchemes) continue;

		const addsProtection = lacksProtection(router, other);
		// We know for certain which requests the other router received only if its whole rule was translated and it uses
		// the same scheme.
		const isCertain = other.isFullyTranslated && other.scheme === router.scheme;
		for (const match of other.matches) {
			const prefix = match.path.toLowerCase();
			const coversRoute = ownMatch.path.toLowerCase().startsWith(prefix);

			// Skip matches that have no requests in common with the route.
			const pathsOverlap = coversRoute || prefix.startsWith(path);
			if (!pathsOverlap || !hostsOverlap(ownMatch.host, match.host)) continue;
			if (match.isExactPath && !isAtOrBelow(prefix, path)) continue;

			if (isCertain && coversHost(match.host, ownMatch.host)) {
				// Traefik served this prefix without additional protection, so the route may serve its spelling too.
				if (!addsProtection && `${path}/`.startsWith(prefix)) servedPrefixes.add(match.path);

				const hasEnclosingRoute = match.isClaimed && isAtOrBelow(path, routePath(match));
				const wonInTraefik = ownMatch.path.startsWith(match.path) && other.priority > router.priority;
				if (hasEnclosingRoute && wonInTraefik) replacedBy ??= other;
			}

			overlapsProtectedRouter ||= addsProtection;
			// The rest concerns routers that add protection and may have won in Traefik. That includes routers with equal
			// priority, because their order is undefined.
			if (!addsProtection || other.priority < router.priority) continue;

			if (balancerPrefers(match, ownMatch)) {
				if (leavesRequestsUnprotected(match, prefix, path, other.scheme === router.scheme)) except.add(prefix);
			} else if (coversRoute) {
				disabledBy ??= other;
			} else if (prefix.startsWith(`${path}/`)) {
				except.add(prefix);
			}
		}
	}

	// If a protected router overlaps, any other spelling of the path may have gone to that router, so only the route's
	// own spelling is safe. The empty prefix matches every path, so it means no restriction.
	const only = overlapsProtectedRouter ? [ownMatch.path] : [...servedPrefixes].sort();
	return { disabledBy, replacedBy, except: [...except].sort(), only: only.includes("") ? undefined : only };
}

/** Returns whether `path` equals `parent` or lies below it, comparing whole segments. */
function isAtOrBelow(path: string, parent: string): boolean {
	return `${path}/`.startsWith(`${parent}/`);
}

/** Returns whether `pattern` is the host itself, or the wildcard that matches it. */
function coversHost(pattern: string, host: string): boolean {
	return pattern === host || pattern === wildcardForHost(host);
}

/**
 * Returns whether some requests for a protected `match` would still reach the route at `ownPath`, although the balancer
 * prefers the route for `match`. That happens because the balancer compares only whole segments: the route for the
 * prefix /admin receives /admin/x, but not /admin.php. `prefix` is the path of `match` in lowercase.
 */
function leavesRequestsUnprotected(
	match: RouterMatch,
	prefix: string,
	ownPath: string,
	hasSameScheme: boolean,
): boolean {
	const endsAtSegment = prefix === "" || prefix.endsWith("/") || isAtOrBelow(ownPath, prefix);
	const otherRouteGetsAll = match.isExactPath && hasSameScheme;
	return !endsAtSegment && !otherRouteGetsAll;
}

/**
 * Returns whether a balancer prefers the route for `match` over the route for `ownMatch` when a request matches both.
 * On the same host, the more specific path wins. Otherwise a plain host wins over a wildcard.
 */
function balancerPrefers(match: RouterMatch, ownMatch: RouterMatch): boolean {
	if (!match.isClaimed) return false;
	if (match.host === ownMatch.host && isStartPage(match)) return !ownMatch.isExactPath;
	return match.host === ownMatch.host
		? routePath(match).startsWith(`${routePath(ownMatch)}/`)
		: ownMatch.host.startsWith("*");
}

/** Returns whether a request can match both a route's host and the host of a match (see `RouterMatch.host`). */
function hostsOverlap(host: string, pattern: string): boolean {
	if (!pattern.startsWith("~"))
		return host === pattern || wildcardForHost(host) === pattern || wildcardForHost(pattern) === host;

	// The pattern is `~` followed by a substring of the host. If our host is a wildcard, the substring's part before the
	// first dot may fall within the wildcard's label, so only the rest is compared.
	return new RegExp(host.startsWith("*") ? pattern.replace(/^[^.]*/, "") : pattern.slice(1)).test(host);
}
