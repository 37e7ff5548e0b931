// Finds the Traefik routers that a claim was translated from.

import type { RouteAddress } from "../../../lib/routes/index.ts";
import { isStartPage, routePath } from "../../../lib/routes/router-comparison.ts";
import { parseRoutersMeta, type Router, type RouterMatch } from "../../../lib/routes/translated-routers.ts";
import type { RouteInstance } from "./instance.ts";

interface ClaimedAddress {
	readonly instance: RouteInstance;
	readonly address: RouteAddress | undefined;
}

const parsed = new WeakMap<RouteInstance, readonly Router[] | undefined>();

export function instanceRouters(instance: RouteInstance): readonly Router[] | undefined {
	if (!parsed.has(instance)) parsed.set(instance, parseRoutersMeta(instance.Meta));
	return parsed.get(instance);
}

export function hasAddress(match: RouterMatch, { host, path, wholePath }: RouteAddress): boolean {
	return (
		match.isClaimed && match.host === host && routePath(match) === path && isStartPage(match) === (wholePath === "/")
	);
}

/** Returns the routers that give an instance this address, each with the matching part of its rule. */
export function routersBehind(instance: RouteInstance, address: RouteAddress) {
	const all = (instanceRouters(instance) ?? []).flatMap((router) =>
		router.matches.filter((match) => hasAddress(match, address)).map((match) => ({ router, match })),
	);

	// Traefik's entry points can give a router an address with the other scheme.
	const withScheme = all.filter(({ router }) => router.scheme === address.scheme);
	return withScheme.length > 0 ? withScheme : all;
}

/** Narrows a claim's address to exactly one path if its `ROUTE_EXACT` came from Traefik's `Path` matcher. */
export function withWholePath<Claim extends ClaimedAddress>(claim: Claim, exact: string | undefined): Claim {
	if (exact === undefined || claim.address === undefined) return claim;

	const address = { ...claim.address, wholePath: exact.toLowerCase() };
	const isFromPath = routersBehind(claim.instance, address).some(
		({ match }) => match.isWhole && (match.path || "/") === exact,
	);
	return isFromPath ? { ...claim, address } : claim;
}

/**
 * Undoes `withWholePath`, so that the claim covers the paths below its own again, which `ROUTE_EXACT` then rejects. The
 * start page keeps its address, because it has no such paths.
 */
export function withPathsBelow<Claim extends ClaimedAddress>(claim: Claim): Claim {
	if (claim.address?.wholePath === undefined || claim.address.path === "") return claim;

	const { wholePath: _, ...address } = claim.address;
	return { ...claim, address };
}

/**
 * Returns a string that is the same for all claims of one router, across whose containers Traefik would balance;
 * undefined without a router.
 */
export function routerIdentity({ instance, address }: ClaimedAddress): string | undefined {
	const routers = address === undefined ? [] : routersBehind(instance, address);
	return routers.length === 0 ? undefined : JSON.stringify(routers.map(({ router }) => router));
}
