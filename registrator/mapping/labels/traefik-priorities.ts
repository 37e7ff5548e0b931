/** Converts the routers of one container into routes that never serve a request that Traefik would have rejected. */
import {
	compareRouters,
	disabledByRouterText,
	isStartPage,
	lacksProtection,
} from "../../../lib/routes/router-comparison.ts";
import { plainHttpWarning, type RouterMatch } from "../../../lib/routes/translated-routers.ts";
import { davRoute, optionsAtHost } from "./traefik-redirects.ts";
import type { TranslatedRouter } from "./traefik-router.ts";
import type { Options, TranslatedRoute } from "./translation.ts";

/**
 * Resolves conflicts between routers. Returns them with their final schemes, and with only the addresses that they
 * serve marked as claimed.
 */
export function resolveRouterConflicts(given: readonly TranslatedRouter[]): readonly TranslatedRouter[] {
	const routers = given.map((router) => withScheme(router, given));
	return routers.map((router) => {
		const warnings = [...router.warnings];
		const matches = router.matches.map((match) => {
			if (!match.isClaimed) return match;

			const rivals = routers.filter(
				(other) => other.problem === undefined && claimsAddress(other, router.scheme, match),
			);
			// A disabled router gives up its address to an enabled one. The enabled router is itself disabled only if it
			// lacks a protection.
			if (router.problem !== undefined) return { ...match, isClaimed: rivals.length === 0 };

			const { replacedBy } = compareRouters(router, match, routers);
			const winner =
				replacedBy !== undefined && !lacksProtection(replacedBy, router)
					? replacedBy
					: rivals.find((other) => lacksProtection(router, other) && !lacksProtection(other, router));
			if (winner === undefined) return match;

			warnings.push(
				`Traefik router ${router.name}: ${winner.name} ${winner === replacedBy ? "has a higher priority" : "is stricter"}, so it serves ${match.host}${match.path}`,
			);
			return { ...match, isClaimed: false };
		});
		return { ...router, matches, warnings };
	});
}

function claimsAddress(router: TranslatedRouter, scheme: string, own: RouterMatch): boolean {
	const isSame = (match: RouterMatch) =>
		match.host === own.host &&
		match.path.toLowerCase() === own.path.toLowerCase() &&
		isStartPage(match) === isStartPage(own);
	return router.scheme === scheme && router.matches.some((match) => match.isClaimed && isSame(match));
}

/** Determines the scheme of a router without TLS, based on its redirect and on the other routers. */
function withScheme(router: TranslatedRouter, all: readonly TranslatedRouter[]): TranslatedRouter {
	if (router.scheme === "https") return router;

	const secure = all.filter(({ scheme }) => scheme === "https");
	if (router.redirectsToHttps) return resolveRedirectRouter(router, secure);
	if (!router.isSchemeUnknown) return router;

	// If the entry point turned on TLS, a second router with the same rule and TLS would be pointless, so this one served
	// plain HTTP.
	if (secure.some((other) => isTwin(router, other))) return { ...router, isOnBoth: false };

	// If HTTP is redirected, the router was reached with HTTPS.
	const redirects = all.filter((other) => other.redirectsToHttps && other.scheme === "http");
	if (router.matches.every((own) => redirects.some((other) => redirectsAll(other, router, own)))) {
		return { ...router, scheme: "https", isOnBoth: false };
	}

	return { ...router, warnings: [plainHttpWarning(router.name), ...router.warnings] };
}

/** Resolves a router that redirects to HTTPS. It needs no route, unless Traefik's entry point turned on TLS for it. */
function resolveRedirectRouter(router: TranslatedRouter, secure: readonly TranslatedRouter[]): TranslatedRouter {
	const isServed = router.matches.every((match) => secure.some((other) => claimsAddress(other, "https", match)));
	const mayServe = router.isSchemeUnknown && !isServed;
	const sharesHost = ({ matches }: TranslatedRouter) =>
		matches.some(({ host }) => router.matches.some((own) => own.host === host));
	const stricter = secure.find((other) => lacksProtection(router, other) && sharesHost(other));
	if (mayServe && stricter === undefined) return { ...router, scheme: "https", isOnBoth: false };

	const warning = `Traefik router ${router.name} only redirects; if it also served HTTPS, add the label tls=true to it`;
	return {
		...router,
		matches: router.matches.map((match) => ({ ...match, isClaimed: false })),
		// The redirect counts as a protection, because it keeps clients off plain HTTP.
		protections: [...router.protections, "redirect"],
		isOnBoth: router.isOnBoth && router.protections.length > 0 && !secure.some((other) => isTwin(router, other)),
		isExact: false,
		problem: undefined,
		warnings: mayServe ? [warning] : [],
	};
}

function isTwin(router: TranslatedRouter, other: TranslatedRouter): boolean {
	return router.priority === other.priority && router.matches.every((match) => claimsAddress(other, "https", match));
}

function redirectsAll(redirect: TranslatedRouter, router: TranslatedRouter, own: RouterMatch): boolean {
	const covers = ({ host, path }: RouterMatch) => host === own.host && own.path.startsWith(path);
	return redirect.isExact && redirect.priority >= router.priority && redirect.matches.some(covers);
}

/** Builds the routes of a router. Addresses that need different options from the rest get a separate route. */
export function buildRouterRoutes(
	router: TranslatedRouter,
	all: readonly TranslatedRouter[],
): readonly TranslatedRoute[] {
	const { port, scheme, warnings } = router;
	const routes = new Map<string, TranslatedRoute>();
	for (const match of router.matches.filter(({ isClaimed }) => isClaimed)) {
		const { closedBy, except } = compareRouters(router, match, all);
		const cause = all.find((other) => other === closedBy)?.problem;
		const problem =
			router.problem ?? (closedBy && `${disabledByRouterText(router, closedBy)}${cause ? ` (${cause})` : ""}`);

		const own: Options = {
			...optionsAtHost(router.options, match.host),
			...(match.isWhole && { exact: match.path || "/" }),
		};
		const options = except.length === 0 || problem ? own : { ...own, except: except.join(",") };
		const key = `${own["exact"]} ${problem ?? `${own["redirect"]} ${except.join()}`}`;
		const address = `${scheme === "http" ? "http://" : ""}${match.host}${match.path}`;
		routes.set(key, { port, addresses: [...(routes.get(key)?.addresses ?? []), address], options, problem, warnings });

		const hasOwnRouter = all.some(({ matches }) => matches.some(({ path }) => /^\/\.well-known\/ca/i.test(path)));
		const dav = problem || hasOwnRouter || "redirect" in own ? undefined : davRoute(match.host, router.options);
		if (dav === undefined) continue;
		const addresses = [...(routes.get("dav")?.addresses ?? []), ...dav.addresses];
		routes.set("dav", { port, addresses, options: dav.options, warnings: [] });
	}

	return [...routes.values()];
}
