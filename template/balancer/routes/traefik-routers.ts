import { RE2JSException } from "re2js";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { type RouteAddress, wildcardOf } from "../../../lib/routes/index.ts";
import { closingText, compareRouters } from "../../../lib/routes/router-comparison.ts";
import type { Router, RouterMatch } from "../../../lib/routes/translated-routers.ts";
import { compileRe2 } from "../../../lib/text/re2.ts";
import { type Claim, withWarning } from "./labels.ts";
import { reservationAgainst } from "./ownership.ts";
import { hasAddress, instanceRouters, routersBehind, withPathsBelow } from "./traefik-origins.ts";
import type { RouteRecords } from "./types.ts";

/** Limits the hosts for which the result of a regular expression is kept. */
const hostsMax = 10_000;
const testers = new WeakMap<RouterMatch, (host: string) => boolean>();

/** Returns false if the regular expression of a match rules a host out. */
function mayMatch(match: RouterMatch, host: string): boolean {
	if (match.regexp === undefined || host.startsWith("*")) return true;
	const test = testers.get(match) ?? testerOf(match.regexp);
	testers.set(match, test);
	return test(host);
}

function testerOf(regexp: string): (host: string) => boolean {
	const results = new BoundedMap<string, boolean>({ entriesMax: hostsMax });
	try {
		const pattern = compileRe2(regexp);
		return (host) => {
			const result = results.get(host) ?? pattern.matcher(host).find();
			results.set(host, result);
			return result;
		};
	} catch (error) {
		// Traefik drops a router with wrong syntax. An expression that is only too large may match every host.
		return () => !(error instanceof RE2JSException);
	}
}

/** The routers that can match a host. */
export type HostRouters = readonly Router[];

/** Returns a function that finds the routers of all containers for a host. A registrator knows only those of one container. */
export function indexRouters(
	claims: readonly Claim[],
	reserved: RouteRecords["reserved"],
): (host: string) => HostRouters {
	if (claims.every(({ instance }) => instanceRouters(instance)?.length === 0)) return () => [];
	/** The services of the routers. Routers that match a pattern of hosts are under `~`. */
	const byHost = new Map<string, Map<Router, string>>();
	const seen = new Set<string>();
	for (const instance of new Set(claims.map((claim) => claim.instance))) {
		const routers = instanceRouters(instance) ?? [];
		// Replicas have the same routers.
		const text = routers.length === 0 ? "" : JSON.stringify([instance.Name, routers]);
		if (seen.has(text)) continue;
		seen.add(text);
		for (const router of routers) {
			for (const { host } of router.matches) {
				const own = host.startsWith("~") ? ["~"] : [host, `below ${wildcardOf(host)}`];
				for (const key of own) byHost.set(key, (byHost.get(key) ?? new Map()).set(router, instance.Name));
			}
		}
	}
	return (host) =>
		[host, wildcardOf(host) ?? `below ${host}`, "~"].flatMap((key) =>
			[...(byHost.get(key) ?? [])].flatMap(([router, service]) =>
				reservationAgainst(service, host, reserved) === undefined
					? { ...router, matches: router.matches.filter((match) => mayMatch(match, host)) }
					: [],
			),
		);
}

/** Keeps the claims for one host that were translated from Traefik from serving what Traefik would refuse. */
export function withTraefikRouters(claims: readonly Claim[], routers: HostRouters): readonly Claim[] {
	return claims.flatMap((given) => {
		const isShared = given.address?.wholePath !== undefined && sharesAddress(given.address, routers);
		const claim = isShared ? withPathsBelow(given) : given;

		const { instance, address, problem, redirectTo } = claim;
		if (address === undefined || problem !== undefined || redirectTo !== undefined) return claim;
		const own = instanceRouters(instance);
		if (own === undefined) return { ...claim, problem: "its Meta translated_routers_* is damaged" };
		return own.length === 0 ? claim : compared(claim, address, routers);
	});
}

/** Returns whether other paths compete for the address of a `Path`. If their router loses it, they must not reach a shorter route. */
function sharesAddress(address: RouteAddress, all: readonly Router[]): boolean {
	const rivals = all.flatMap(({ matches }) => matches.filter((match) => hasAddress(match, address)));
	return rivals.some(({ isWhole, path }) => !isWhole || path.toLowerCase() !== address.wholePath);
}

function compared(claim: Claim, address: RouteAddress, all: readonly Router[]): Claim | [] {
	const own = routersBehind(claim.instance, address);
	const scheme = address.scheme === "https" ? "https" : "http";
	const results = own.map(({ router, match }) => ({ router, ...compareRouters({ ...router, scheme }, match, all) }));
	let result = claim;
	for (const { router, closedBy, replacedBy } of results) {
		// Without this claim, the router's route with HTTPS redirects HTTP.
		if (closedBy !== undefined && scheme === "http" && router.scheme === "https") return [];
		if (closedBy !== undefined) return { ...claim, problem: closingText(router, closedBy) };
		if (replacedBy === undefined) continue;
		const text = `Traefik router ${router.name} is served here, although ${replacedBy.name} has a higher priority`;
		result = withWarning(result, text);
	}
	const sorted = (paths: readonly string[]) => [...new Set(paths)].sort();
	const except = sorted(results.flatMap((each) => each.except));
	const only = results.some((each) => each.only === undefined)
		? []
		: sorted(results.flatMap((each) => each.only ?? []));
	if (except.length === 0 && only.length === 0) return result;
	return { ...result, options: { ...claim.options, leftToOthers: { except, only } } };
}
