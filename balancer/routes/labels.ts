import { DiscoError } from "../../lib/errors.ts";
import { showInvisible } from "../../lib/text/index.ts";
import { parseRouteAddress, type RouteAddress, routeAddressText } from "../../protocol/routes/index.ts";
import { orderMetaKey } from "../../protocol/routes/translated-routers.ts";
import type { RouteOptions } from "../options/list.ts";
import { findOption, parseOptions, type RouteLabels } from "../options/parse.ts";
import { parseList } from "../options/values.ts";
import { fabioLabels } from "./fabio.ts";
import type { RouteInstance } from "./instance.ts";
import { withWholePath } from "./traefik-origins.ts";

/** An instance's request to serve one address. The route table later decides which claims become routes. */
export interface Claim {
	readonly instance: RouteInstance;
	/** Undefined if the label contains no valid address. */
	readonly address: RouteAddress | undefined;
	readonly options: RouteOptions;
	/** For each option, the option sets or label that it came from. Absent if no set applies. */
	readonly origins?: ReadonlyMap<string, readonly string[]>;
	/** For a claim that was translated from Traefik, the order of its middlewares; see `orderMetaKey`. */
	readonly order?: readonly string[];
	/** The target of the redirect, if this is the claim for one of the hosts in `ROUTE_REDIRECT_FROM`. */
	readonly redirectTo?: RouteAddress;
	/** All claims of the instance for HTTP. Absent unless one for another host has a path with options. */
	readonly siblings?: readonly Claim[];
	/** Why the instance cannot serve the address. */
	readonly problem?: string;
	/** Whether the problem is that the host is reserved for other services. */
	readonly isReserved?: true;
	/** A remark that does not disable the route, such as a list of Traefik labels that could not be translated. */
	readonly warning?: string;
}

/** Returns the claim with an additional warning. */
export function withWarning(claim: Claim, text: string): Claim {
	return { ...claim, warning: claim.warning === undefined ? text : `${claim.warning}; ${text}` };
}

/**
 * Turns an instance's labels into claims. The labels arrive as Meta keys: `route` lists addresses, and `route_OPTION`
 * sets an option for them. Additional routes use `route_2`, `route_2_OPTION` and so on. An invalid label results in a
 * claim with a `problem`.
 */
export function parseClaims(instance: RouteInstance, readsFabioTags: boolean): readonly Claim[] {
	const routes = [...groupLabels(instance.Meta), ...(readsFabioTags ? fabioLabels(instance.Tags) : [])];
	const claimsByRoute = routes.map((labels) => {
		const warning = instance.Meta[`warning_${labels.prefix}`];
		const order = instance.Meta[orderMetaKey(labels.prefix)]?.split(",");
		const claims = parseRouteClaims(instance, labels)
			.map((claim) => withWholePath(claim, labels.options.get("exact")))
			.map((claim) => (order ? { ...claim, order } : claim));
		return warning ? claims.map((claim) => ({ ...claim, warning: showInvisible(warning) })) : claims;
	});

	// If a route with protective options has no valid address, it is unknown what they should protect. All routes of the
	// instance are then disabled, because any of them may lead to the same content.
	const protectiveClaims = claimsByRoute.flatMap((claims, at) => (mayProtect(routes[at] as RouteLabels) ? claims : []));
	const addressProblem = protectiveClaims.find(({ address }) => address === undefined)?.problem;

	// A claim that already has a problem keeps it, because the spread comes last.
	return withSiblings(
		claimsByRoute.flat().map((claim) => (addressProblem === undefined ? claim : { problem: addressProblem, ...claim })),
	);
}

/** Hosts are compiled separately, so a claim carries the other claims that may affect it (see `withHiddenPaths`). */
function withSiblings(claims: readonly Claim[]): readonly Claim[] {
	const siblings = claims.filter(({ address, redirectTo }) => address?.scheme.startsWith("http") && !redirectTo);
	const paths = siblings.filter(
		({ address, options, problem }) => address?.path && (problem !== undefined || Object.keys(options).length > 0),
	);

	const isAffected = (claim: Claim) =>
		paths.some(({ address }) => address?.host !== claim.address?.host) && siblings.includes(claim);
	return claims.map((claim) => (isAffected(claim) ? { ...claim, siblings } : claim));
}

/** Groups the route labels in an instance's Meta by route. */
function groupLabels(meta: RouteInstance["Meta"]): readonly RouteLabels[] {
	const routes = new Map<string, RouteLabels>();
	for (const [key, value] of Object.entries(meta)) {
		const { prefix, name, suggestion } = parseLabelKey(key) ?? {};
		if (prefix === undefined) continue;

		const labels: RouteLabels = routes.get(prefix) ?? { prefix, addresses: undefined, options: new Map() };
		routes.set(prefix, labels);
		if (suggestion !== undefined)
			labels.problem ??= `${showInvisible(key.toUpperCase())} is not a valid label; use ${suggestion}`;

		// Keys ignore case and hyphens, so two different keys can set the same label.
		const previous = name === undefined ? labels.addresses : labels.options.get(name);
		if (previous !== undefined && previous !== value) labels.problem = `${key.toUpperCase()} is set twice`;

		if (name === undefined) labels.addresses = value;
		// The registrator sets `route_problem` to report why it could not translate a label of another proxy.
		else if (name === "problem") labels.problem = showInvisible(value) || `${key.toUpperCase()} is set`;
		else labels.options.set(name, value);
	}

	return [...routes.values()];
}

/**
 * Splits a key into its route prefix and its option name. For a key that is almost a label, such as `route2_allow` or
 * `route.allow`, it also returns the label that was probably meant. Unrelated keys, such as `router` and
 * `route53_zone`, return undefined.
 */
function parseLabelKey(key: string): { prefix: string; name: string | undefined; suggestion?: string } | undefined {
	const text = key.toLowerCase().replaceAll("-", "_");
	const [, prefix, name] = /^(route(?:_\d+)?)(?:_(.*))?$/.exec(text) ?? [];
	if (prefix !== undefined) return { prefix, name };

	// Look for a misspelled label. The number 53 is excluded, because `route53` refers to AWS Route 53.
	const [found, number, rest] = /^routes?[\W_]*(\d+)?[\W_]*(.+)?$/.exec(text) ?? [];
	const option = rest?.replaceAll(/\W/g, "_");
	if (found === undefined || number === "53") return undefined;
	const isAlmostLabel = option === undefined ? number !== undefined : findOption(option) !== undefined;
	if (!isAlmostLabel) return undefined;

	const meant = ["route", number, option].filter((part) => part !== undefined).join("_");
	// The prefix differs from that of the correctly spelled route, so that the typo is reported separately and cannot
	// silently change that route.
	return { prefix: `routes${number ?? ""}`, name: option, suggestion: meant.toUpperCase() };
}

/** Returns a claim for each address of one route, followed by the claims for its redirects. */
function parseRouteClaims(instance: RouteInstance, labels: RouteLabels): readonly Claim[] {
	const name = labels.prefix.toUpperCase();
	const invalidClaim = (problem: string, address?: RouteAddress): Claim => ({
		instance,
		address,
		options: {},
		problem,
	});
	if (labels.addresses === undefined)
		return [invalidClaim(labels.problem ?? `${name} is missing, but options are set for it`)];

	// Here and below, a string is an error message instead of the parsed value.
	const addressTexts = parseOrError(() => parseList(labels.addresses ?? ""));
	if (typeof addressTexts === "string") return [invalidClaim(`${name}: ${addressTexts}`)];
	const options = labels.problem ?? parseOrError(() => parseOptions(labels));

	const claims = addressTexts.map((text): Claim => {
		const address = parseOrError(() => parseRouteAddress(text));
		if (typeof address === "string") return invalidClaim(`${name}: ${address}`);
		if (typeof options === "string") return invalidClaim(options, address);
		const problem = findHttpOnlyProblem(address, labels);
		return problem === undefined ? { instance, address, options } : invalidClaim(problem, address);
	});
	return [...claims, ...redirectClaims(claims)];
}

/** Returns a claim for each host in `ROUTE_REDIRECT_FROM`. They all redirect to the route's first address. */
function redirectClaims(claims: readonly Claim[]): readonly Claim[] {
	const [{ instance, address, options }] = claims as [Claim];
	if (address === undefined || options.redirectFrom === undefined) return [];

	const findRedirectProblem = (host: string) => {
		if (address.host.startsWith("*")) return `${routeAddressText(address)} is a wildcard`;
		return claims.some((other) => other.address?.host === host) ? "the route itself uses this host" : undefined;
	};

	return options.redirectFrom.map((host) => {
		const claim = { instance, address: { ...address, host, path: "" }, options: {}, redirectTo: address };
		const reason = findRedirectProblem(host);
		return reason === undefined
			? claim
			: { instance, address: undefined, options: {}, problem: `${host} is not redirected: ${reason}` };
	});
}

/** Returns a problem if a `tcp://` or `tls://` route has an option that works only with HTTP. */
function findHttpOnlyProblem({ scheme }: RouteAddress, { prefix, options }: RouteLabels): string | undefined {
	if (scheme === "http" || scheme === "https") return undefined;
	const name = [...options.keys()].find((option) => option !== "use" && !findOption(option)?.worksWithTcp);
	return name && `${`${prefix}_${name}`.toUpperCase()} does not work with ${scheme}://`;
}

/**
 * Returns whether a route's labels may be meant to restrict access. Invalid labels and unknown options count, because
 * their purpose is unknown.
 */
function mayProtect({ options, problem }: RouteLabels): boolean {
	return problem !== undefined || [...options.keys()].map(findOption).some((option) => !option || option.rejects);
}

/** Returns the result of `read`, or the error message if the label is invalid. */
function parseOrError<Value extends object>(read: () => Value): Value | string {
	try {
		return read();
	} catch (error) {
		if (error instanceof DiscoError && error.code === "ROUTE_INVALID") return error.message;
		throw error;
	}
}
