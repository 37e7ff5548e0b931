import type { RouteAddress } from "../../../lib/routes/index.ts";
import { plainHttpWarning, redirectedHttpWarning } from "../../../lib/routes/translated-routers.ts";
import { type Claim, withWarning } from "./labels.ts";
import { placeName } from "./ownership.ts";
import { routersBehind } from "./traefik-origins.ts";

/** Applies `ROUTE_HTTPS_ONLY`, and the facts that the import has learned about Traefik's entry points. */
export function withSchemes(claims: readonly Claim[]): readonly Claim[] {
	return withPlainHttp(withHttps(claims));
}

/** Also serves plain HTTP for routers that use both entry points, if Traefik is known to have done so. */
function withPlainHttp(claims: readonly Claim[]): readonly Claim[] {
	const isAffected = ({ address, warning, problem, options }: Claim) =>
		address?.scheme === "https" &&
		warning !== undefined &&
		problem === undefined &&
		(options.httpsOnly || options.traefik?.includes("tls"));
	if (!claims.some(isAffected)) return claims;

	const plainPlaces = new Set(claims.flatMap(({ address }) => (address?.scheme === "http" ? placeName(address) : [])));
	return claims.flatMap((claim) => {
		if (claim.address === undefined || !isAffected(claim)) return claim;

		// The registrator gives this warning only to routers that have no redirect of their own.
		const warnings = routersBehind(claim.instance, claim.address).map(({ router }) =>
			redirectedHttpWarning(router.name),
		);
		const secure = withoutWarnings(claim, warnings);
		if (secure.warning === claim.warning || claim.options.httpsOnly || plainPlaces.has(placeName(claim.address)))
			return secure;

		const plain: Claim = { ...secure, address: { ...claim.address, scheme: "http" } };
		return [secure, plain];
	});
}

function withoutWarnings({ warning = "", ...claim }: Claim, texts: readonly string[]): Claim {
	const remaining = texts.reduce((all, text) => all.replace(text, ""), warning).replace(/^; /, "");
	return remaining === "" ? claim : withWarning(claim, remaining);
}

/** Redirects plain HTTP claims to HTTPS, or adds the TLS that Traefik's entry point provided. */
function withHttps(claims: readonly Claim[]): readonly Claim[] {
	const isAffected = ({ address, problem, options }: Claim) =>
		address?.scheme === "http" && problem === undefined && (options.httpsOnly || options.traefik?.includes("tls"));
	if (!claims.some(isAffected)) return claims;

	const securePlaces = new Set(
		claims.flatMap(({ address }) => (address?.scheme === "https" ? placeName(address) : [])),
	);
	return claims.flatMap((claim) => {
		if (claim.address === undefined || !isAffected(claim)) return claim;

		const variants = schemeVariants(claim, claim.address);
		const plain = claim.options.httpsOnly ? [] : [variants.plain];
		// An HTTPS route already redirects HTTP.
		if (securePlaces.has(placeName(claim.address))) return plain;
		if (variants.secure !== undefined) return [...plain, variants.secure];
		return claim.options.httpsOnly ? variants.redirect : claim;
	});
}

function schemeVariants(claim: Claim, address: RouteAddress) {
	const routers = claim.options.traefik?.includes("tls") ? routersBehind(claim.instance, address) : [];
	const hasTls = routers.length > 0 && routers.every(({ router }) => router.isOnBoth);
	const plain = withoutWarnings(
		claim,
		routers.map(({ router }) => plainHttpWarning(router.name)),
	);

	const secure = { ...address, scheme: "https" } as const;
	const noHttpsRoute = "ROUTE_HTTPS_ONLY redirects it, but no route serves this address over HTTPS";
	return {
		plain,
		secure: hasTls ? { ...plain, address: secure } : undefined,
		redirect: address.host.startsWith("*")
			? { ...claim, problem: noHttpsRoute }
			: withWarning({ ...claim, redirectTo: { ...secure, path: "" } }, noHttpsRoute),
	};
}
