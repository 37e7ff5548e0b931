import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";
import { isLoopbackPeer } from "../../../lib/net/loopback.ts";
import type { HttpConfig } from "../handler/options.ts";
import { plainText, type Reply } from "../handler/reply.ts";

/**
 * Protects against cross-site request forgery and DNS rebinding, in which a page from another site makes the user's
 * browser send requests to the agent. Browsers are recognized by headers that a page cannot remove, so requests from
 * other programs are never rejected.
 */
export interface CrossSiteGuard {
	/**
	 * Returns the 403 reply, or undefined if the request is allowed. `address` returns the client's address, which is
	 * empty for a Unix socket.
	 */
	check(method: string, headers: IncomingHttpHeaders, address: () => string): Reply | undefined;
}

/** Host names that resolve to the local machine, including from inside containers. No other site can own them. */
const localHostNames = [
	"localhost",
	"*.localhost",
	"*.localdomain",
	"host.docker.internal",
	"gateway.docker.internal",
	"host.containers.internal",
	"host.lima.internal",
	"host.minikube.internal",
];

type Settings = Pick<HttpConfig, "allowedHosts" | "compat" | "deniesByDefault" | "dnsDomains" | "nodeName">;

export function createCrossSiteGuard(settings: Settings): CrossSiteGuard {
	const { allowedHosts = [], compat, dnsDomains = [], nodeName } = settings;
	if (compat || allowedHosts.includes("*")) return { check: () => undefined };

	const isLocalName = createMatcher([...localHostNames, nodeName.toLowerCase()]);
	const isInAgentDomain = createMatcher(dnsDomains.map((domain) => `*.${domain}`));
	const isAllowed = createMatcher(allowedHosts);

	/**
	 * Detects DNS rebinding, in which another site's name is made to resolve to this machine, so that the browser treats
	 * the agent as part of that site.
	 */
	function isDnsRebinding(host: string, headers: IncomingHttpHeaders, origin: string | undefined): boolean {
		const { name, hasPort } = splitHost(host);
		// An attacker needs a public DNS name. An IP address is not one, and a name without a dot belongs to the local
		// network.
		if (name === "" || !name.includes(".") || isIP(name) !== 0) return false;
		if (isLocalName(name) || isInAgentDomain(name) || isAllowed(name)) return false;

		// A browser that connects directly to the agent includes the port in `Host`. Without a port, the request came
		// through a proxy on port 80 or 443, so its name is legitimate.
		const isProxied = !hasPort && (origin === undefined || origin.startsWith("https://"));
		return !isProxied && isFromBrowser(headers);
	}

	// Returns whether the request was triggered by a page from a site that is neither the agent nor explicitly allowed.
	function isCrossSite(host: string, headers: IncomingHttpHeaders, origin: string | undefined): boolean {
		const site = headers["sec-fetch-site"];
		if (site === "same-origin" || site === "none") return false;
		if (origin === undefined) return site === "cross-site";

		const { name } = splitHost(origin.replace(/^[a-z][a-z0-9+.-]*:\/\//i, ""));
		if (isAllowed(name)) return false;
		if (origin === "null" || site === "cross-site") return true;
		return name !== splitHost(host).name && !isLocalName(name) && !isLoopbackPeer(name);
	}

	return {
		check(method, headers, address) {
			const { host = "", referer } = headers;
			// Older browsers identify the page that submitted a form only in `Referer`.
			const origin = headers.origin ?? (referer === undefined ? undefined : /^https?:\/\/[^/]*/i.exec(referer)?.[0]);
			const isWrite = method !== "GET" && method !== "HEAD" && method !== "OPTIONS";

			if (!isFromBrowser(headers)) return undefined;
			if (isWrite && isCrossSite(host, headers, origin)) return forbiddenReply(origin ?? "another site");
			// Any peer can be a browser, for example behind a published port. If ACLs deny by default, another site's page
			// gains nothing without a token, so users on other machines may then open the web UI under any name.
			const isChecked = !settings.deniesByDefault || isLoopbackPeer(address());
			return isChecked && isDnsRebinding(host, headers, origin) ? forbiddenReply(host) : undefined;
		},
	};
}

/**
 * Returns whether a browser sent the request. Only browsers send `Origin` or `Sec-Fetch-Site`, but not with every
 * request, so `Accept-Language` and `Referer` count too. Node's `fetch` also sends `Accept-Language`. It is recognized
 * because it sends `Sec-Fetch-Mode` without `Sec-Fetch-Site`, which no browser does.
 */
function isFromBrowser(headers: IncomingHttpHeaders): boolean {
	if (headers.origin !== undefined || headers["sec-fetch-site"] !== undefined) return true;
	if (headers["accept-language"] === undefined && headers.referer === undefined) return false;
	return headers["sec-fetch-mode"] === undefined;
}

/** Splits `name:port` or `[IPv6]:port`. The name is returned in lower case, without brackets or a trailing dot. */
function splitHost(text: string): { readonly name: string; readonly hasPort: boolean } {
	const [, bracketed, plain = "", port] = /^(?:\[([^\]]*)\]|([^:/]*))(:\d+)?/.exec(text) ?? [];
	return { name: (bracketed ?? plain).toLowerCase().replace(/\.$/, ""), hasPort: port !== undefined };
}

/** Returns a function that tests whether a name matches one of `patterns`. `*.example.com` matches all subdomains. */
function createMatcher(patterns: readonly string[]): (name: string) => boolean {
	const exact = new Set(patterns.filter((pattern) => !pattern.startsWith("*.")));
	const suffixes = patterns.filter((pattern) => pattern.startsWith("*.")).map((pattern) => pattern.slice(1));
	return (name) => exact.has(name) || suffixes.some((suffix) => name.endsWith(suffix));
}

function forbiddenReply(from: string): Reply {
	const quoted = JSON.stringify(from.slice(0, 200));
	return plainText(
		403,
		`This agent rejects requests from pages on other sites (${quoted}). If the site is yours, add its name to http_config.allowed_hosts.\n`,
	);
}
