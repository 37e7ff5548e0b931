import { isTranslated, notEnabledMetaKey } from "../../protocol/routes/translated-routers.ts";
import type { RouteOptions } from "../options/list.ts";
import type { Claim } from "./labels.ts";

/**
 * Adjusts a claim that was translated from Traefik. In Traefik, all middlewares apply to a request, whereas in disco, a
 * later option set overrides an earlier one. So this function combines the limits of all `layers` (the claim's sets and
 * its own options), and disables the claim where that is impossible.
 */
export function withAllMiddlewares(claim: Claim, layers: readonly { readonly options: RouteOptions }[]): Claim {
	const { instance, options } = claim;
	if (!isTranslated(instance.Meta)) return claim;

	// `explicit` means that Traefik ignored containers without `traefik.enable`, so they must not be exposed now either.
	if (notEnabledMetaKey in instance.Meta && options.traefik?.includes("explicit")) {
		return {
			...claim,
			address: undefined,
			problem: "Traefik did not serve this container, because it lacks traefik.enable; set that label to true or false",
		};
	}

	const layerOptions = layers.map((layer) => layer.options);
	if (layerOptions.filter(({ strip, rewrite }) => strip ?? rewrite).length > 1)
		return { ...claim, problem: "several of its middlewares change the path, and their order is unknown" };

	// The smallest body limit satisfies all layers.
	const [bodyMax] = layerOptions.flatMap((each) => each.bodyMax ?? []).sort((a, b) => a.bytes - b.bytes);

	const limits = layerOptions.flatMap((each) => each.limit ?? []);
	// A single rate limit with the smallest burst and the lowest rate satisfies all of them.
	const requests = Math.min(...limits.map((each) => each.requests));
	const seconds = Math.ceil(Math.max(...limits.map((each) => (requests * each.seconds) / each.requests)));

	return {
		...claim,
		options: { ...options, ...(bodyMax && { bodyMax }), ...(limits.length > 0 && { limit: { requests, seconds } }) },
	};
}
