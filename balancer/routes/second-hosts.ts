// An instance that serves `example.com` and `www.example.com` may protect only `example.com/admin`. The second host
// then hides that path, because it would lead around the protection. It does not get a protected route of its own,
// because the address may belong to another service, and a login may not work there.

import { parseNginxProxyMeta } from "../../protocol/routes/nginx-proxy-meta.ts";
import { optionsIn, type RouteOptions } from "../options/list.ts";
import type { Claim } from "./labels.ts";
import { isPrivate } from "./private-names.ts";
import { isProtectedBy } from "./protection.ts";
import { instanceRouters } from "./traefik-origins.ts";

/**
 * Returns the claim with the paths that it has to hide. `configure` applies the option sets to the instance's other
 * claims, as it has to this one.
 */
export function withHiddenPaths(claim: Claim, configure: (claim: Claim) => Claim): Claim {
	const { address, options, instance, siblings } = claim;
	if (siblings === undefined || address === undefined || claim.problem !== undefined) return claim;
	if (isPrivate({ address, options })) return claim;
	// Translated labels keep the meaning that they had for their own proxy.
	if (instanceRouters(instance)?.length || parseNginxProxyMeta(instance.Meta)) return claim;

	const claims = siblings.map(configure);
	const hiddenPaths = claims.flatMap((other) => (leadsAround(claim, other, claims) ? (other.address?.path ?? []) : []));
	if (hiddenPaths.length === 0) return claim;
	return { ...claim, options: { ...options, hiddenPaths: [...new Set(hiddenPaths)].sort() } };
}

/** Returns whether `open` would let clients reach what the instance's claim `guarded` keeps from them. */
function leadsAround(open: Claim, guarded: Claim, claims: readonly Claim[]): boolean {
	const { host = "", path = "" } = guarded.address ?? {};
	if (path === "" || host === open.address?.host) return false;

	// The instance may have a route of its own for this path on the second host.
	const serving = longestMatch(claims, open.address?.host, path);
	if (serving?.address?.path !== open.address?.path || open.address?.path === path) return false;

	// The path must be an exception within a wider route, and the second host must have no protection of its own.
	const wider = longestMatch(claims, host, path.slice(0, path.lastIndexOf("/")));
	if (wider === undefined || !(wider.problem !== undefined || rejectsSameClients(wider, open))) return false;

	// Invalid labels may be meant as a protection.
	if (guarded.problem !== undefined) return true;
	return !rejectsSameClients(open, guarded) && forwardedPath(open, path) === forwardedPath(guarded, path);
}

function longestMatch(claims: readonly Claim[], host: string | undefined, path: string): Claim | undefined {
	const matching = claims.filter(
		({ address }) => address !== undefined && address.host === host && `${path}/`.startsWith(`${address.path}/`),
	);
	return matching.sort((a, b) => (b.address?.path.length ?? 0) - (a.address?.path.length ?? 0))[0];
}

/** Returns whether the options of `applied` reject at least the clients that those of `required` reject. */
function rejectsSameClients(applied: Claim, required: Claim): boolean {
	const rules = optionsIn(required.options).filter(({ rejects }) => rejects === "clients");
	const options: RouteOptions = Object.fromEntries(rules.map(({ key }) => [key, required.options[key]]));
	return isProtectedBy({ ...required, address: undefined, options }, applied.options);
}

/** Returns the path that the instance gets for a request, with a final slash. */
function forwardedPath({ address, options: { rewrite, strip = [] } }: Claim, path: string): string {
	const requested = `${path}/`;
	const rewritten = rewrite === undefined ? requested : rewrite + requested.slice(`${address?.path}/`.length);
	const prefix = strip.find((each) => rewritten.startsWith(`${each.toLowerCase()}/`)) ?? "";
	return rewritten.slice(prefix.length).toLowerCase();
}
