/**
 * Converts the routers of one container into routes that never serve a request that Traefik would have rejected.
 *
 * Traefik picks the matching router with the highest priority, whereas our balancer has one route per address and picks
 * the longest path. A router "claims" an address if it gets the route for it. A "protection" is a setting that may
 * reject a request, such as authentication or an IP allow list.
 */
import {
	compareRouters,
	disabledByRouterText,
	isStartPage,
	lacksProtection,
} from "../../protocol/routes/router-comparison.ts";
import { plainHttpWarning, type Router, type RouterMatch } from "../../protocol/routes/translated-routers.ts";
import { davRoute, optionsAtHost } from "./traefik-redirects.ts";
import type { TranslatedRouter } from "./traefik-router.ts";
import type { Options, TranslatedRoute } from "./translation.ts";

/**
 * Resolves conflicts between routers. Returns them with their final schemes, and with only the addresses that they
 * serve marked as claimed.
 */
export function resolveRouterConflicts(unresolved: readonly TranslatedRouter[]): readonly TranslatedRouter[] {
	const routers = unresolved.map((router) => withScheme(router, unresolved));
	return routers.map((router) => {
		const warnings = [...router.warnings];
		const matches = router.matches.map((match) => {
			if (!match.isClaimed) return match;

			const rivals = routers.filter(
				(other) => other.problem === undefined && claimsAddress(other, router.scheme, match),
			);
			// A disabled router gives up its address to an enabled one. This is safe, because `buildRouterRoutes` disables
			// that router's route as well if it lacks one of the disabled router's protections.
			if (router.problem !== undefined) return { ...match, isClaimed: rivals.length === 0 };

			const { replacedBy } = compareRouters(router, match, routers);

			// The address goes to a router with a higher priority that is at least as strict, or else to a stricter router.
			const isStricter = (other: TranslatedRouter) => lacksProtection(router, other) && !lacksProtection(other, router);
			const winner =
				replacedBy !== undefined && !lacksProtection(replacedBy, router) ? replacedBy : rivals.find(isStricter);
			if (winner === undefined) return match;

			const advantage = winner === replacedBy ? "a higher priority" : `a protection that ${router.name} lacks`;
			warnings.push(
				`Traefik router ${router.name}: ${match.host}${match.path} is served by router ${winner.name} instead, because ${winner.name} has ${advantage}`,
			);
			return { ...match, isClaimed: false };
		});
		return { ...router, matches, warnings };
	});
}

function claimsAddress(router: TranslatedRouter, scheme: string, target: RouterMatch): boolean {
	const isSame = (match: RouterMatch) =>
		match.host === target.host &&
		match.path.toLowerCase() === target.path.toLowerCase() &&
		isStartPage(match) === isStartPage(target);
	return router.scheme === scheme && router.matches.some((match) => match.isClaimed && isSame(match));
}

/**
 * Determines the scheme of a router without TLS labels. Traefik may still have served it with HTTPS, if its entry point
 * turned on TLS. We cannot see that setting, so it is inferred from the router's redirect and from the other routers.
 */
function withScheme(router: TranslatedRouter, all: readonly TranslatedRouter[]): TranslatedRouter {
	if (router.scheme === "https") return router;

	const secure = all.filter(({ scheme }) => scheme === "https");
	if (router.redirectsToHttps) return resolveRedirectRouter(router, secure);
	if (!router.isSchemeUnknown) return router;

	// This router served plain HTTP if another one has the same rule and TLS, because otherwise that one would be
	// pointless.
	if (secure.some((other) => isHttpsCounterpart(router, other))) return { ...router, mayUseBothSchemes: false };

	// If other routers redirect all of this router's HTTP requests, it can only have been reached with HTTPS.
	const redirects = all.filter((other) => other.redirectsToHttps && other.scheme === "http");
	if (router.matches.every((target) => redirects.some((other) => redirectsAll(other, router, target)))) {
		return { ...router, scheme: "https", mayUseBothSchemes: false };
	}

	return { ...router, warnings: [plainHttpWarning(router.name), ...router.warnings] };
}

/**
 * Resolves a router that redirects to HTTPS. Normally it gets no route, because every HTTPS route already redirects.
 * However, it becomes an HTTPS route if its entry point may have turned on TLS, no HTTPS router covers its addresses,
 * and no HTTPS router for the same host is stricter.
 */
function resolveRedirectRouter(router: TranslatedRouter, secure: readonly TranslatedRouter[]): TranslatedRouter {
	const isServed = router.matches.every((match) => secure.some((other) => claimsAddress(other, "https", match)));
	const mayServe = router.isSchemeUnknown && !isServed;
	const sharesHost = ({ matches }: TranslatedRouter) =>
		matches.some(({ host }) => router.matches.some((target) => target.host === host));
	const stricter = secure.find((other) => lacksProtection(router, other) && sharesHost(other));
	if (mayServe && stricter === undefined) return { ...router, scheme: "https", mayUseBothSchemes: false };

	const warning = `Traefik router ${router.name} only redirects; if it also served HTTPS, add the label tls=true to it`;
	return {
		...router,
		matches: router.matches.map((match) => ({ ...match, isClaimed: false })),
		// The redirect counts as a protection, because it keeps clients off plain HTTP.
		protections: [...router.protections, "redirect"],
		mayUseBothSchemes:
			router.mayUseBothSchemes &&
			router.protections.length > 0 &&
			!secure.some((other) => isHttpsCounterpart(router, other)),
		isFullyTranslated: false,
		problem: undefined,
		warnings: mayServe ? [warning] : [],
	};
}

/** Returns whether `other` is the HTTPS counterpart of `router`, with the same priority and addresses. */
function isHttpsCounterpart(router: TranslatedRouter, other: TranslatedRouter): boolean {
	return router.priority === other.priority && router.matches.every((match) => claimsAddress(other, "https", match));
}

/** Returns whether the router `redirect` intercepts every request for one address of `router`. */
function redirectsAll(redirect: TranslatedRouter, router: TranslatedRouter, target: RouterMatch): boolean {
	const covers = ({ host, path }: RouterMatch) => host === target.host && target.path.startsWith(path);
	return redirect.isFullyTranslated && redirect.priority >= router.priority && redirect.matches.some(covers);
}

/** Builds the routes of a router. Addresses that need different options from the rest get a separate route. */
export function buildRouterRoutes(
	router: TranslatedRouter,
	all: readonly TranslatedRouter[],
): readonly TranslatedRoute[] {
	const { port, scheme, warnings } = router;
	const routes = new Map<string, TranslatedRoute>();
	for (const match of router.matches.filter(({ isClaimed }) => isClaimed)) {
		// `disabledBy` is a router that protects all of these requests, so this route must be disabled. `except` lists the
		// paths that other routers protect, which this route must not serve.
		const { disabledBy, except } = compareRouters(router, match, all);
		const problem = router.problem ?? describeDisablingRouter(router, disabledBy, all);

		const matchOptions: Options = {
			...optionsAtHost(router.options, match.host),
			...(match.isExactPath && { exact: match.path || "/" }),
		};
		const options = except.length === 0 || problem ? matchOptions : { ...matchOptions, except: except.join(",") };

		// Addresses with the same key share a route.
		const key = `${matchOptions["exact"]} ${problem ?? `${matchOptions["redirect"]} ${except.join()}`}`;
		const address = `${scheme === "http" ? "http://" : ""}${match.host}${match.path}`;
		routes.set(key, { port, addresses: [...(routes.get(key)?.addresses ?? []), address], options, problem, warnings });

		// Add a route for the CalDAV and CardDAV redirects, unless a router already handles those paths.
		const skipsDav = Boolean(problem) || all.some(handlesDavPaths) || "redirect" in matchOptions;
		const dav = skipsDav ? undefined : davRoute(match.host, router.options);
		if (dav === undefined) continue;

		const addresses = [...(routes.get("dav")?.addresses ?? []), ...dav.addresses];
		routes.set("dav", { port, addresses, options: dav.options, warnings: [] });
	}

	return [...routes.values()];
}

/** Explains that `disabledBy` disables a route of `router`. Includes the problem of `disabledBy`, if it has one. */
function describeDisablingRouter(
	router: TranslatedRouter,
	disabledBy: Router | undefined,
	all: readonly TranslatedRouter[],
): string | undefined {
	if (disabledBy === undefined) return undefined;

	const cause = all.find((other) => other === disabledBy)?.problem;
	return `${disabledByRouterText(router, disabledBy)}${cause ? ` (${cause})` : ""}`;
}

/** Returns whether a router has a path such as `/.well-known/caldav` or `/.well-known/carddav`. */
function handlesDavPaths({ matches }: TranslatedRouter): boolean {
	return matches.some(({ path }) => /^\/\.well-known\/ca/i.test(path));
}
