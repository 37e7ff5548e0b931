import type { RouteAddress } from "../../../lib/routes/index.ts";
import { plainHttpWarning } from "../../../lib/routes/translated-routers.ts";
import { type Claim, withWarning } from "./labels.ts";
import { placeOf } from "./ownership.ts";
import { routersBehind } from "./traefik-routers.ts";

/** Applies `ROUTE_HTTPS_ONLY`, and the TLS of Traefik's entry point, to the claims for plain HTTP. */
export function withSchemes(claims: readonly Claim[]): readonly Claim[] {
	const isConcerned = ({ address, problem, options }: Claim) =>
		address?.scheme === "http" && problem === undefined && (options.httpsOnly || options.traefik?.includes("tls"));
	if (!claims.some(isConcerned)) return claims;
	const securePlaces = new Set(claims.flatMap(({ address }) => (address?.scheme === "https" ? placeOf(address) : [])));
	return claims.flatMap((claim) => {
		if (claim.address === undefined || !isConcerned(claim)) return claim;
		const own = variantsOf(claim, claim.address);
		const plain = claim.options.httpsOnly ? [] : [own.plain];
		// A route with HTTPS redirects HTTP by itself.
		if (securePlaces.has(placeOf(claim.address))) return plain;
		if (own.secure !== undefined) return [...plain, own.secure];
		return claim.options.httpsOnly ? own.redirect : claim;
	});
}

function variantsOf(claim: Claim, address: RouteAddress) {
	const routers = claim.options.traefik?.includes("tls") ? routersBehind(claim.instance, address) : [];
	const hasTls = routers.length > 0 && routers.every(({ router }) => router.isOnBoth);
	const { warning = "", ...rest } = claim;
	const left = routers
		.reduce((text, { router }) => text.replace(plainHttpWarning(router.name), ""), warning)
		.replace(/^; /, "");
	const plain: Claim = left === "" ? rest : withWarning(rest, left);
	const secure = { ...address, scheme: "https" } as const;
	const lack = "ROUTE_HTTPS_ONLY redirects it, but no route has this address with HTTPS";
	return {
		plain,
		secure: hasTls ? { ...plain, address: secure } : undefined,
		redirect: address.host.startsWith("*")
			? { ...claim, problem: lack }
			: withWarning({ ...claim, redirectTo: { ...secure, path: "" } }, lack),
	};
}
