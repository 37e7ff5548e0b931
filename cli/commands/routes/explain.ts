import { lookupPath, matchRoute, routeKey } from "../../../balancer/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";
import { showInvisible } from "../../../lib/text/index.ts";
import type { Domain, RouteInstanceReport, RouteTraffic } from "../../../protocol/api/index.ts";
import { shortInstanceName } from "../../../protocol/catalog/instance-name.ts";
import {
	certificateText,
	describeRequestPaths,
	type MergedRoute,
	parseRouteAddress,
	type RouteAddress,
	wildcardForHost,
} from "../../../protocol/routes/index.ts";

/** The route that serves a URL, and why the host's other routes do not. */
export interface RouteMatch {
	readonly URL: string;
	readonly Route: MergedRoute | null;
	/** Whether the request is first redirected to HTTPS. */
	readonly Redirected: boolean;
	readonly Others: readonly { readonly Address: string; readonly Service: string; readonly Reason: string }[];
}

/**
 * Maps the scheme of a request to the schemes of the routes that can serve it. An HTTP request may be redirected to
 * HTTPS, and an HTTPS connection may be passed through by a `tls://` route, based on its server name (SNI).
 */
const reachableSchemes = { http: ["http", "https"], https: ["https", "tls"], tls: ["tls"], tcp: ["tcp"] } as const;

/** A route with the requested host and port. */
interface Candidate {
	readonly route: MergedRoute;
	readonly address: RouteAddress;
}

/**
 * Finds the route that serves a URL, using the same matching rules as the balancers. A URL without a scheme means
 * HTTPS, or HTTP if only HTTP has a route. Error: `ROUTE_INVALID`.
 */
export function matchRoutes(url: string, routes: readonly MergedRoute[]): RouteMatch {
	const requested = parseRequestedAddress(url);
	const schemes: readonly RouteAddress["scheme"][] = url.includes("://")
		? reachableSchemes[requested.scheme]
		: ["https", "http", "tls"];

	const candidates = routes.flatMap((route): Candidate[] => {
		const address = tryParseAddress(route);
		const matchesHost =
			address?.port === requested.port && [requested.host, wildcardForHost(requested.host)].includes(address.host);
		return matchesHost ? [{ route, address }] : [];
	});

	// Several projects can share an address, and the first one should be shown. In a map, the last entry for a key wins,
	// so the list is reversed.
	const served = candidates.filter(({ route }) => route.State !== "refused").reverse();
	const winner = matchRoute(new Map(served.map((each) => [routeKey(each.address), each])), requested, schemes);

	// Returns why a route cannot serve the URL at all, or undefined if it could.
	const explainMismatch = ({ route, address }: Candidate) => {
		if (route.State === "refused") return route.Problems[0] ?? "it was rejected";
		if (!`${requested.path}/`.startsWith(`${address.path}/`)) return "its path does not match";
		if (route.WholePath !== undefined && route.WholePath !== (requested.path || "/"))
			return "it serves only its exact path";
		return schemes.includes(address.scheme) ? undefined : `it serves only ${address.scheme}://`;
	};

	// Returns why a route that could serve the URL lost to the winner.
	const explainPrecedence = ({ address }: Candidate) => {
		if (address.host !== winner?.address.host) return "an exact host beats a wildcard";
		if (address.path !== (winner.route.WholePath ?? winner.address.path)) return "a longer path wins";
		return address.scheme === winner.address.scheme ? "it serves other callers" : "it uses a different scheme";
	};

	return {
		URL: url,
		Route: winner?.route ?? null,
		Redirected: requested.scheme === "http" && winner?.address.scheme === "https",
		Others: candidates
			.filter((each) => each !== winner)
			.map((each) => ({
				Address: each.route.Address,
				Service: each.route.Service,
				Reason: explainMismatch(each) ?? explainPrecedence(each),
			})),
	};
}

/** Finds the domain of a service that serves a URL. Error: `ROUTE_INVALID`. */
export function matchDomain(url: string, domains: readonly Domain[]): Domain | undefined {
	const { host } = parseRequestedAddress(url);
	return domains.find(({ Name, State }) => Name === host && State !== "refused");
}

/** Parses a URL the same way as the balancer's route lookup. */
function parseRequestedAddress(url: string): RouteAddress {
	if (/^tcp:/i.test(url)) return parseRouteAddress(url);

	const [, origin = "", path = ""] = /^((?:\w+:\/\/)?[^/?#]*)([^?#]*)/s.exec(url) ?? [];
	const normalizedPath = lookupPath(path || "/");
	if (/\/\.\.?(?:\/|$)/.test(normalizedPath))
		throw new DiscoError("ROUTE_INVALID", 'balancers return 400 for a path with ".." or an encoded "."');
	return { ...parseRouteAddress(origin.replace(/:\d+$/, "")), path: normalizedPath };
}

/** Parses the address of a route. Returns undefined if it is invalid. */
function tryParseAddress({ Address, WholePath }: MergedRoute): RouteAddress | undefined {
	try {
		return { ...parseRouteAddress(Address), ...(WholePath !== undefined && { wholePath: WholePath }) };
	} catch (error) {
		if (error instanceof DiscoError) return undefined;
		throw error;
	}
}

export function formatRouteMatch({ URL: url, Route: route, Redirected, Others }: RouteMatch, nowMs: number): string {
	const formatSection = (title: string, rows: readonly (readonly string[])[]) =>
		rows.length === 0 ? "" : `\n${title}\n${formatColumns(rows.map((row) => ["", ...row.map(showInvisible)]))}`;
	const others = formatSection(
		"Other routes of this host:",
		Others.map(({ Address, Service, Reason }) => [Address, Service, Reason]),
	);
	if (route === null) return `No route matches ${showInvisible(url)}.\n${others}`;

	const certificate = certificateText(route, nowMs);
	const verb = Redirected ? "is redirected to HTTPS, and then goes" : "goes";
	return [
		`${showInvisible(`${url} ${verb} to the service ${route.Service} via the route ${route.Address}.`)}\n`,
		formatSection(
			"Problems:",
			route.Problems.map((problem) => [problem]),
		),
		formatSection(
			"Warnings:",
			(route.Warnings ?? []).map((warning) => [warning]),
		),
		formatSection(
			"Options:",
			route.Options.map((option) => [option]),
		),
		formatSection("Certificate:", certificate === "" ? [] : [[certificate, route.Certificate?.Source ?? ""]]),
		formatSection(
			"Balancers:",
			route.Balancers.map(({ Host, State, Traffic }) => [Host, State, formatTraffic(Traffic)]),
		),
		formatSection(
			"Instances:",
			route.Instances.map((each) => [
				shortInstanceName(each),
				each.Address,
				formatInstanceState(each),
				formatTraffic(each.Traffic),
			]),
		),
		formatSection(
			"Request paths:",
			route.Instances.flatMap((each) => describeRequestPaths(each).map((path) => [shortInstanceName(each), path])),
		),
		others,
	].join("");
}

function formatInstanceState({ State, Reachable, Ejected }: RouteInstanceReport): string {
	if (Ejected) return "ejected";
	return Reachable === undefined ? State : `${State}, ${Reachable ? "reachable" : "not reachable"}`;
}

function formatTraffic({ Requests, Errors, RequestsPerSecond, ClientErrors, MeanMs, Open }: RouteTraffic): string {
	const parts = [`${Requests} requests (${RequestsPerSecond}/s)`, `${Errors} errors`];
	if (ClientErrors) parts.push(`${ClientErrors} with 4xx`);
	if (MeanMs !== undefined) parts.push(`mean ${MeanMs} ms`);
	if (Open) parts.push(`${Open} open`);
	return parts.join(", ");
}
