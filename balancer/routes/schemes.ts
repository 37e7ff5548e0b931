import type { RouteAddress } from "../../protocol/routes/index.ts";
import { plainHttpWarning, redirectedHttpWarning } from "../../protocol/routes/translated-routers.ts";
import { type Claim, withWarning } from "./labels.ts";
import { placeName } from "./ownership.ts";
import { routersBehind } from "./traefik-origins.ts";

/**
 * Adjusts the schemes of one host's claims. It applies `ROUTE_HTTPS_ONLY`, and `ROUTE_TRAEFIK=tls`, with which the
 * Traefik import records that routers without explicit entry points served both HTTP and HTTPS.
 */
export function withSchemes(claims: readonly Claim[]): readonly Claim[] {
	return withPlainHttp(withHttps(claims));
}

/**
 * Adds a plain HTTP claim next to an HTTPS claim if Traefik is known to have served the router on both entry points. It
 * also removes the registrator's warning that HTTP is now redirected, which no longer applies or is intended.
 */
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

		// The registrator gives this warning only to routers that have no redirect of their own. So a claim without the
		// warning did not serve plain HTTP, and needs no additional claim.
		const warnings = routersBehind(claim.instance, claim.address).map(({ router }) =>
			redirectedHttpWarning(router.name),
		);
		const secure = withoutWarnings(claim, warnings);
		const hadNoWarning = secure.warning === claim.warning;
		const hasPlainClaim = plainPlaces.has(placeName(claim.address));
		if (hadNoWarning || claim.options.httpsOnly || hasPlainClaim) return secure;

		const plain: Claim = { ...secure, address: { ...claim.address, scheme: "http" } };
		return [secure, plain];
	});
}

function withoutWarnings({ warning = "", ...claim }: Claim, texts: readonly string[]): Claim {
	const remaining = texts.reduce((all, text) => all.replace(text, ""), warning).replace(/^; /, "");
	return remaining === "" ? claim : withWarning(claim, remaining);
}

/**
 * Handles the plain HTTP claims. With `ROUTE_HTTPS_ONLY`, such a claim is dropped or turned into a redirect. If
 * Traefik's entry point also served the router over TLS, an HTTPS claim is added.
 */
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

		// If the address already has an HTTPS claim, nothing needs to be added, because an HTTPS route redirects HTTP by
		// itself.
		if (securePlaces.has(placeName(claim.address))) return plain;
		if (variants.secure !== undefined) return [...plain, variants.secure];
		return claim.options.httpsOnly ? variants.redirect : claim;
	});
}

/**
 * Returns the forms that a plain HTTP claim can take: `plain` is the claim itself, `secure` its HTTPS counterpart if
 * Traefik served one, and `redirect` a redirect to HTTPS. A wildcard host cannot be the target of a redirect, so it
 * gets a problem instead.
 */
function schemeVariants(claim: Claim, address: RouteAddress) {
	const routers = claim.options.traefik?.includes("tls") ? routersBehind(claim.instance, address) : [];
	const hasTls = routers.length > 0 && routers.every(({ router }) => router.mayUseBothSchemes);
	const plain = withoutWarnings(
		claim,
		routers.map(({ router }) => plainHttpWarning(router.name)),
	);

	const secure = { ...address, scheme: "https" } as const;
	const noHttpsRoute = "ROUTE_HTTPS_ONLY redirects this address to HTTPS, but no route serves the address over HTTPS";
	return {
		plain,
		secure: hasTls ? { ...plain, address: secure } : undefined,
		redirect: address.host.startsWith("*")
			? { ...claim, problem: noHttpsRoute }
			: withWarning({ ...claim, redirectTo: { ...secure, path: "" } }, noHttpsRoute),
	};
}
