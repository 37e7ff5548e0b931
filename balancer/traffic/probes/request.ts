import { selectInstances } from "../../../template/haproxy/index.ts";
import { linkServerName, withLinkAddress } from "../../link/servers.ts";
import type { RouteOptions } from "../../options/list.ts";
import { withoutQuery } from "../../options/probe.ts";
import type { Claim } from "../../routes/labels.ts";
import type { Route } from "../../routes/types.ts";

const probeTimeoutMs = 10_000;

/**
 * The client address in a probe's headers. It is reserved for documentation. A loopback or private address is avoided,
 * because applications often trust those, and a probe must not gain any privileges.
 */
const clientAddress = "192.0.2.1";

/** A GET request to one instance, as HAProxy would send it for a visitor. */
export interface ProbeRequest {
	readonly address: string;
	readonly port: number;
	readonly protocol: "http" | "https" | "h2c";
	/** The SNI name to send. Only set if the address is that of the mTLS link to the instance's machine. */
	readonly linkName?: string;
	readonly path: string;
	/** Header names are lowercase. */
	readonly headers: Readonly<Record<string, string>>;
	readonly timeoutMs: number;
	/** The scheme, host and port that the headers claim. */
	readonly origin: string;
	/** The path as a visitor would type it, for messages. */
	readonly displayPath: string;
	/** The `displayPath` of the probe's first request, if this one follows a redirect. */
	readonly redirectedFrom?: string;
}

/** Returns whether an instance receives HTTP requests for the route and allows probes. */
export function isProbed({ address }: Route, { problem, redirectTo }: Claim, options: RouteOptions): boolean {
	const isServed = problem === undefined && redirectTo === undefined && options.redirect === undefined;

	return address.scheme.startsWith("http") && isServed && options.probe !== false;
}

/**
 * Builds the probe request for an instance. Returns undefined if the instance is not probed, or if it is critical,
 * because its address may then belong to another container. `redirect` is the address that a response has named.
 */
export function probeRequest(
	route: Route,
	claim: Claim,
	options: RouteOptions,
	redirect?: URL,
): ProbeRequest | undefined {
	const { instance } = claim;
	const [endpoint] = selectInstances([withLinkAddress(instance)]).instances;
	if (endpoint === undefined || !isProbed(route, claim, options)) return undefined;

	const visitorPath = redirect ? redirect.pathname + redirect.search : probedPath(route, options);
	const scheme = redirect?.protocol.slice(0, -1) ?? route.address.scheme;
	const authority = redirect?.host ?? visitorHost(route);

	const queryString = visitorPath.slice(withoutQuery(visitorPath).length);
	const { path, prefix } = rewritePath(visitorPath, route.address.path, options);

	const headers = visitorHeaders(scheme, authority);
	if (prefix !== "") headers.set("x-forwarded-prefix", prefix);
	for (const { Name, Value } of options.requestHeaders ?? []) {
		if (Value === "") headers.delete(Name);
		else headers.set(Name, Value);
	}

	const protocol = options.protocol ?? "http";
	return {
		address: endpoint.address,
		port: endpoint.port,
		protocol,
		...(instance.Link?.way === "linked" && { linkName: linkServerName(instance, protocol, instance.Link.name) }),
		path: path + queryString,
		headers: Object.fromEntries(headers),
		timeoutMs: Math.min(probeTimeoutMs, 1_000 * (options.timeout ?? Infinity)),
		origin: `${scheme}://${authority}`,
		displayPath: withoutQuery(visitorPath),
	};
}

/** Returns the path to probe, before the route's options rewrite it. It may include a query string. */
export function probedPath({ address }: Route, options: RouteOptions): string {
	return options.probe || options.exact || address.wholePath || address.path || "/";
}

/** Returns the host that a probe requests. */
export const visitorHost = ({ address }: Route) => address.host.replace("*", "disco-probe");

/**
 * Returns the headers that an instance would receive with a visitor's request, including those that haproxy.ctmpl adds.
 */
function visitorHeaders(scheme: string, authority: string): Map<string, string> {
	const port = /:(\d+)$/.exec(authority)?.[1] ?? (scheme === "https" ? "443" : "80");

	return new Map([
		["host", authority],
		["user-agent", "disco-probe"],
		["accept", "*/*"],
		["x-forwarded-for", clientAddress],
		["x-forwarded-proto", scheme],
		["x-forwarded-host", authority],
		["x-forwarded-port", port],
		["x-real-ip", clientAddress],
	]);
}

/**
 * Rewrites a path as HAProxy would, with the rules of rewrite.ctmpl and then those of strip.ctmpl. Returns the new path
 * without its query string, and the prefix that was removed.
 */
function rewritePath(visitorPath: string, routePath: string, { rewrite, strip = [] }: RouteOptions) {
	let path = withoutQuery(visitorPath);
	let prefix = "";

	const isBelow = (base: string) => `${path}/`.toLowerCase().startsWith(`${base}/`.toLowerCase());
	const replaceBase = (base: string, replacement: string) => {
		prefix = path.slice(0, base.length);
		path = replacement + path.slice(base.length).replace(/^\/+/, "");
	};

	if (rewrite !== undefined && isBelow(routePath)) replaceBase(routePath, rewrite);

	const stripped = strip.find(isBelow);
	if (stripped !== undefined) replaceBase(stripped, "/");

	return { path, prefix };
}
