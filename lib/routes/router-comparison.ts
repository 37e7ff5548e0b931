/**
 * Compares a route with the Traefik routers that it was translated from. Traefik picks the matching router with the
 * highest priority, and compares paths as plain text. A balancer picks the route with the longest path, and compares
 * whole segments regardless of their spelling.
 */
import { wildcardForHost } from "./index.ts";
import type { Router, RouterMatch } from "./translated-routers.ts";

/** The restrictions that keep a route from serving any request that Traefik would have rejected. */
export interface Comparison {
	/** A router that, in Traefik, applies a protection to all of the route's requests that the route itself lacks. */
	readonly closedBy: Router | undefined;
	/** A router that we serve and that, in Traefik, receives all of the route's requests. */
	readonly replacedBy: Router | undefined;
	/** The path prefixes that another router protects, in lowercase. */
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

/** Returns whether a match is ``Path(`/`)``, whose route coexists with the route for the whole host. */
export function isStartPage({ path, isWhole }: RouterMatch): boolean {
	return path === "" && isWhole === true;
}

/** Returns whether a router lacks a protection that another one has. */
export function lacksProtection(router: Router, other: Router): boolean {
	return other.protections.some((each) => !router.protections.includes(each));
}

/** Returns the problem message for a route that is disabled because of another router. */
export function disabledByRouterText(router: Router, closedBy: Router): string {
	return `Traefik router ${router.name}: router ${closedBy.name} may reject or redirect its requests, and does not have a lower priority`;
}

/** Compares the route for one match of `router` with `all` routers, which may include it. */
export function compareRouters(router: Router, own: RouterMatch, all: Iterable<Router>): Comparison {
	const path = routePath(own);
	let closedBy: Router | undefined;
	let replacedBy: Router | undefined;
	let isGuarded = false;
	const except = new Set<string>();
	const served = new Set([own.path]);

	for (const other of all) {
		if (other.scheme !== router.scheme && !other.isOnBoth) continue;

		const addsProtection = lacksProtection(router, other);
		const isCertain = other.isExact && other.scheme === router.scheme;
		for (const match of other.matches) {
			const prefix = match.path.toLowerCase();
			const covers = own.path.toLowerCase().startsWith(prefix);
			if (!(covers || prefix.startsWith(path)) || !hostsOverlap(own.host, match.host)) continue;
			// A `Path` outside of the route matches none of its requests.
			if (match.isWhole && !`${prefix}/`.startsWith(`${path}/`)) continue;

			if (isCertain && (match.host === own.host || match.host === wildcardForHost(own.host))) {
				if (!addsProtection && `${path}/`.startsWith(prefix)) served.add(match.path);
				const takesOver = match.isClaimed && `${path}/`.startsWith(`${routePath(match)}/`);
				if (takesOver && own.path.startsWith(match.path) && other.priority > router.priority) replacedBy ??= other;
			}

			isGuarded ||= addsProtection;
			// In Traefik, the order of routers with equal priority is undefined.
			if (!addsProtection || other.priority < router.priority) continue;

			if (winsLookup(match, own)) {
				// The other router's route receives /admin/x, but not /admin.php.
				const isWhole = prefix === "" || prefix.endsWith("/") || `${path}/`.startsWith(`${prefix}/`);
				const hasAllRequests = match.isWhole && other.scheme === router.scheme;
				if (!isWhole && !hasAllRequests) except.add(prefix);
			} else if (covers) closedBy ??= other;
			else if (prefix.startsWith(`${path}/`)) except.add(prefix);
		}
	}

	const only = isGuarded ? [own.path] : [...served].sort();
	return { closedBy, replacedBy, except: [...except].sort(), only: only.includes("") ? undefined : only };
}

/** Returns whether a balancer prefers the route for `match` over the route for `own` when a request matches both. */
function winsLookup(match: RouterMatch, own: RouterMatch): boolean {
	if (!match.isClaimed) return false;
	if (match.host === own.host && isStartPage(match)) return !own.isWhole;
	return match.host === own.host ? routePath(match).startsWith(`${routePath(own)}/`) : own.host.startsWith("*");
}

function hostsOverlap(host: string, pattern: string): boolean {
	if (!pattern.startsWith("~"))
		return host === pattern || wildcardForHost(host) === pattern || wildcardForHost(pattern) === host;
	// The text before the first dot may fall within the label that the wildcard matches.
	return new RegExp(host.startsWith("*") ? pattern.replace(/^[^.]*/, "") : pattern.slice(1)).test(host);
}
