/**
 * Compares a route with the routers of Traefik that it came from. Traefik takes the matching router with the highest priority, and compares
 * paths as plain text. A balancer takes the route with the longest path, and compares whole segments in any spelling.
 */
import { wildcardOf } from "./index.ts";
import type { Router, RouterMatch } from "./translated-routers.ts";

/** The restrictions with which a route serves no request that Traefik would refuse. */
export interface Comparison {
	/** A router that protects all requests of the route in Traefik, in a way that the route does not. */
	readonly closedBy: Router | undefined;
	/** A served router that gets all requests of the route in Traefik. */
	readonly replacedBy: Router | undefined;
	/** The beginnings of paths that another router protects, in lower case. */
	readonly except: readonly string[];
	/** The only beginnings of paths that the route may serve, in their exact spelling; undefined if it may serve every spelling. */
	readonly only: readonly string[] | undefined;
}

/** Returns the path of the route for a match. */
export function routePath({ path }: RouterMatch): string {
	return path.toLowerCase().replace(/\/$/, "");
}

/** Returns whether a match is ``Path(`/`)``, whose route exists next to that of the whole host. */
export function isStartPage({ path, isWhole }: RouterMatch): boolean {
	return path === "" && isWhole === true;
}

/** Returns whether a router lacks a protection that another one has. */
export function lacksProtection(router: Router, other: Router): boolean {
	return other.protections.some((each) => !router.protections.includes(each));
}

/** Returns the problem of a route that another router closes. */
export function closingText(router: Router, closedBy: Router): string {
	return `Traefik router ${router.name}: the router ${closedBy.name} may refuse or redirect its requests, and does not have a lower priority`;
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
		const guards = lacksProtection(router, other);
		const isCertain = other.isExact && other.scheme === router.scheme;
		for (const match of other.matches) {
			const start = match.path.toLowerCase();
			const covers = own.path.toLowerCase().startsWith(start);
			if (!(covers || start.startsWith(path)) || !hostsOverlap(own.host, match.host)) continue;
			// A `Path` outside the route has none of its requests.
			if (match.isWhole && !`${start}/`.startsWith(`${path}/`)) continue;
			if (isCertain && (match.host === own.host || match.host === wildcardOf(own.host))) {
				if (!guards && `${path}/`.startsWith(start)) served.add(match.path);
				const takesOver = match.isClaimed && `${path}/`.startsWith(`${routePath(match)}/`);
				if (takesOver && own.path.startsWith(match.path) && other.priority > router.priority) replacedBy ??= other;
			}
			isGuarded ||= guards;
			// Traefik's order of routers with the same priority is not defined.
			if (!guards || other.priority < router.priority) continue;
			if (winsLookup(match, own)) {
				// Its route gets /admin/x, but not /admin.php.
				const isWhole = start === "" || start.endsWith("/") || `${path}/`.startsWith(`${start}/`);
				const hasAllRequests = match.isWhole && other.scheme === router.scheme;
				if (!isWhole && !hasAllRequests) except.add(start);
			} else if (covers) closedBy ??= other;
			else if (start.startsWith(`${path}/`)) except.add(start);
		}
	}
	const only = isGuarded ? [own.path] : [...served].sort();
	return { closedBy, replacedBy, except: [...except].sort(), only: only.includes("") ? undefined : only };
}

/** Returns whether a balancer prefers the route of `match` to that of `own` for the requests that both have. */
function winsLookup(match: RouterMatch, own: RouterMatch): boolean {
	if (!match.isClaimed) return false;
	if (match.host === own.host && isStartPage(match)) return !own.isWhole;
	return match.host === own.host ? routePath(match).startsWith(`${routePath(own)}/`) : own.host.startsWith("*");
}

function hostsOverlap(host: string, pattern: string): boolean {
	if (!pattern.startsWith("~")) return host === pattern || wildcardOf(host) === pattern || wildcardOf(pattern) === host;
	// The text before the first dot may be in the label for which a wildcard stands.
	return new RegExp(host.startsWith("*") ? pattern.replace(/^[^.]*/, "") : pattern.slice(1)).test(host);
}
