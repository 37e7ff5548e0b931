// Finds the Traefik routers that a claim was translated from. The registrator stores them in the instance's Meta. Each
// router has a list of matches, which are the host and path combinations in its rule.

import type { RouteAddress } from "../../protocol/routes/index.ts";
import { isStartPage, routePath } from "../../protocol/routes/router-comparison.ts";
import { parseRoutersMeta, type Router, type RouterMatch } from "../../protocol/routes/translated-routers.ts";
import type { RouteInstance } from "./instance.ts";

interface ClaimedAddress {
	readonly instance: RouteInstance;
	readonly address: RouteAddress | undefined;
}

const routersCache = new WeakMap<RouteInstance, readonly Router[] | undefined>();

/** Returns the instance's Traefik routers, or undefined if the Meta keys that store them are corrupt. */
export function instanceRouters(instance: RouteInstance): readonly Router[] | undefined {
	if (!routersCache.has(instance)) routersCache.set(instance, parseRoutersMeta(instance.Meta));
	return routersCache.get(instance);
}

/** Returns whether this match of a router was translated into a route with this address. */
export function isMatchForAddress(match: RouterMatch, { host, path, wholePath }: RouteAddress): boolean {
	return (
		match.isClaimed && match.host === host && routePath(match) === path && isStartPage(match) === (wholePath === "/")
	);
}

/** Returns the routers that give an instance this address, each with the matching part of its rule. */
export function routersBehind(instance: RouteInstance, address: RouteAddress) {
	const all = (instanceRouters(instance) ?? []).flatMap((router) =>
		router.matches.filter((match) => isMatchForAddress(match, address)).map((match) => ({ router, match })),
	);

	// Prefer the routers with the address's own scheme. If there are none, the address comes from a router that Traefik
	// served on both HTTP and HTTPS.
	const withScheme = all.filter(({ router }) => router.scheme === address.scheme);
	return withScheme.length > 0 ? withScheme : all;
}

/**
 * Narrows a claim's address to exactly one path (`wholePath`) if its `ROUTE_EXACT` came from Traefik's `Path` matcher.
 * Longer paths then go to other routes, as they did in Traefik, instead of being rejected.
 */
export function withWholePath<Claim extends ClaimedAddress>(claim: Claim, exact: string | undefined): Claim {
	if (exact === undefined || claim.address === undefined) return claim;

	const address = { ...claim.address, wholePath: exact.toLowerCase() };
	const isFromPath = routersBehind(claim.instance, address).some(
		({ match }) => match.isExactPath && (match.path || "/") === exact,
	);
	return isFromPath ? { ...claim, address } : claim;
}

/**
 * Undoes `withWholePath`, so that the claim receives the paths below its own again, and `ROUTE_EXACT` rejects them. A
 * claim for exactly `/` is left unchanged, because the paths below it belong to the route for the whole host.
 */
export function withPathsBelow<Claim extends ClaimedAddress>(claim: Claim): Claim {
	if (claim.address?.wholePath === undefined || claim.address.path === "") return claim;

	const { wholePath: _, ...address } = claim.address;
	return { ...claim, address };
}

/**
 * Returns a string that identifies the claim's Traefik routers, or undefined if it has none. Traefik balances across
 * containers that define the same router, so claims with the same identity belong together.
 */
export function routerIdentity({ instance, address }: ClaimedAddress): string | undefined {
	const routers = address === undefined ? [] : routersBehind(instance, address);
	return routers.length === 0 ? undefined : JSON.stringify(routers.map(({ router }) => router));
}
