import { domainToASCII } from "node:url";
import { DiscoError } from "../../lib/errors.ts";
import { quoteShort } from "../../lib/text/index.ts";

/** The address at which a route is served. */
export interface RouteAddress {
	/** `tls` forwards connections by their server name, without decrypting them. */
	readonly scheme: "https" | "http" | "tcp" | "tls";
	/** Lowercase ASCII. It may begin with `*.`, and is empty for `tcp://:PORT`. */
	readonly host: string;
	/** Lowercase and without a trailing slash, so the root path is empty. */
	readonly path: string;
	/** The port to listen on for `tcp`. It is 0 for all other schemes. */
	readonly port: number;
	/**
	 * Set only for a route that lists its allowed callers (`ROUTE_CALLERS`): its Compose project, or `-` if it has none.
	 * Such addresses are scoped to the project, so two projects can use the same one.
	 */
	readonly scope?: string;
	/**
	 * For a route translated from Traefik's `Path`: the only path that it matches, in lowercase and including any
	 * trailing slash. Longer paths go to other routes.
	 */
	readonly wholePath?: string;
}

const hostLabelPattern = /^[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?$/;
const pathSegmentPattern = /^[\w.~@:+=-]+$/;
/** Captures the optional scheme, and everything after it. */
const schemePattern = /^(?:([a-z][a-z0-9+.-]*):\/\/)?(.*)$/is;
/** Matches `:PORT` or `NAME.internal:PORT`, and captures the host and the port. */
const tcpAddressPattern = /^([^*:]+\.internal)?:(\d{1,5})$/i;

/** Parses one address from a `ROUTE` label. Error: `ROUTE_INVALID`. */
export function parseRouteAddress(text: string): RouteAddress {
	const [, schemeText = "https", afterScheme = ""] = schemePattern.exec(text.trim()) ?? [];
	const scheme = schemeText.toLowerCase();
	if (scheme === "tcp") return parseTcpAddress(afterScheme, text);
	if (scheme !== "https" && scheme !== "http" && scheme !== "tls") {
		throw invalidAddressError(text, "it must begin with a host name, http://, https://, tcp:// or tls://");
	}

	const [hostAndPort = "", ...segments] = afterScheme.split("/");
	const pathSegments = segments.filter((segment) => segment !== "");
	if (scheme === "tls" && pathSegments.length > 0)
		throw invalidAddressError(text, "a tls:// address cannot have a path");
	if (!pathSegments.every(isValidPathSegment)) {
		throw invalidAddressError(
			text,
			"a path may contain only letters, digits and - _ . ~ @ : + =, and already matches everything below it",
		);
	}

	// The scheme's default port may be spelled out. `parseRouteHost` rejects any other port.
	const defaultPortPattern = scheme === "http" ? /:80$/ : /:443$/;
	const host = parseRouteHost(hostAndPort.replace(defaultPortPattern, ""), text);
	const path = pathSegments.map((segment) => `/${segment.toLowerCase()}`).join("");
	return { scheme, host, path, port: 0 };
}

/** Parses the part of an address after `tcp://`. `fullAddress` is the text that errors quote. */
function parseTcpAddress(hostAndPort: string, fullAddress: string): RouteAddress {
	const [, hostText, portText] = tcpAddressPattern.exec(hostAndPort) ?? [];
	const port = Number(portText);
	if (portText === undefined || port < 1 || port > 65_535) {
		throw invalidAddressError(fullAddress, "expected tcp://:PORT or tcp://NAME.internal:PORT");
	}

	const host = hostText === undefined ? "" : parseRouteHost(hostText, fullAddress);
	return { scheme: "tcp", host, path: "", port };
}

function isValidPathSegment(segment: string): boolean {
	return pathSegmentPattern.test(segment) && segment !== "." && segment !== "..";
}

/**
 * Parses a host name, which may start with a wildcard that matches one label. `fullAddress` is the text that errors
 * quote. Error: `ROUTE_INVALID`.
 */
export function parseRouteHost(host: string, fullAddress = host): string {
	if (/:\d+$/.test(host))
		throw invalidAddressError(fullAddress, "omit the port; the container port belongs in the label name");

	const isWildcard = host.startsWith("*.");
	const name = (isWildcard ? host.slice(2) : host).replace(/\.$/, "");
	// Convert only international names, because `domainToASCII` would also decode escapes and drop line breaks.
	const isInternational = /^[\p{L}\p{M}\p{N}._-]+$/u.test(name) && /\P{ASCII}/u.test(name);
	const ascii = isInternational ? domainToASCII(name) : name.toLowerCase();
	if (ascii.length > 251 || !ascii.split(".").every((part) => hostLabelPattern.test(part))) {
		throw invalidAddressError(fullAddress, "its host name is not valid");
	}

	return isWildcard ? `*.${ascii}` : ascii;
}

/** Formats the address the way users write it. */
export function routeAddressText({ scheme, host, path, port, wholePath = path }: RouteAddress): string {
	if (scheme === "tcp") return `tcp://${host}:${port}`;
	return scheme === "https" ? `${host}${wholePath}` : `${scheme}://${host}${wholePath}`;
}

/** Returns the wildcard that matches a host, or undefined if the host is itself a wildcard or has only one label. */
export function wildcardForHost(host: string): string | undefined {
	const dot = host.indexOf(".");
	return dot < 0 || host.startsWith("*") ? undefined : `*${host.slice(dot)}`;
}

function invalidAddressError(text: string, reason: string): DiscoError {
	return new DiscoError("ROUTE_INVALID", `${quoteShort(text)} is not an address: ${reason}`);
}
