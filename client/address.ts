import { DiscoError } from "../lib/errors.ts";
import { quoteText } from "../lib/text/index.ts";

/** The address of an agent's HTTP API. */
export interface AgentAddress {
	readonly protocol: "http" | "https";
	/** A hostname or an IP address, without brackets. Empty for a Unix socket. */
	readonly host: string;
	/** 0 for a Unix socket. */
	readonly port: number;
	readonly socketPath?: string;
	/** The path before `/v1` if a proxy adds one, such as `/consul`; otherwise empty. */
	readonly pathPrefix: string;
	/** The address as shown in messages, such as `http://127.0.0.1:8500` or `unix:///run/disco.sock`. */
	readonly text: string;
}

/** The default address of an agent. */
export const defaultAddress = "127.0.0.1:8500";

/** The port to use if an address specifies only a host. */
const defaultPort = 8500;

const schemePattern = /^([a-z][a-z0-9+.-]*):\/\//i;
/** Matches `user@` or `user:password@` before the host. */
const credentialsPattern = /^[^/?#]*@/;
const barePortPattern = /^\d{1,5}$/;
/** Captures the host (in brackets for IPv6), the port and the path of `host:port/path`. Each part is optional. */
const hostPortPathPattern = /^(\[[0-9a-f:.%]+\]|[^:/?#\s@]*)(?::(\d*))?(\/[^?#\s]*)?$/i;

/**
 * Parses `host:port`, `host`, `http://host:port/prefix`, `https://...` or `unix:///path`. With `tls`, an address
 * without a scheme or with `http://` uses HTTPS, as in Consul's programs.
 *
 * Error: `ADDRESS_INVALID`.
 */
export function parseAgentAddress(input: string, options: { readonly tls?: boolean } = {}): AgentAddress {
	const text = input.trim();
	const scheme = schemePattern.exec(text)?.[1]?.toLowerCase();
	if (scheme === "unix") return parseSocketAddress(text);
	if (scheme !== undefined && scheme !== "http" && scheme !== "https") {
		throw invalidAddress(text, `unknown scheme ${scheme}://`);
	}

	const protocol = scheme === "https" || options.tls === true ? "https" : "http";
	const address = scheme === undefined ? text : text.slice(`${scheme}://`.length);
	if (credentialsPattern.test(address))
		throw invalidAddress(text, "it must not contain a user or password; set CONSUL_HTTP_AUTH=USER:PASSWORD instead");

	// A host name cannot consist of digits only, so a bare number such as `8500` is treated as a port.
	const isBarePort = scheme === undefined && barePortPattern.test(address);
	const hostPortPath = isBarePort ? `:${address}` : address;
	const match = hostPortPathPattern.exec(hostPortPath);
	if (match === null) return parseBareIpv6(hostPortPath, protocol) ?? throwInvalidFormat(text);

	const [, hostText = "", portText = "", path = ""] = match;
	const host = withoutBrackets(hostText) || "127.0.0.1";
	const port = portText === "" ? impliedPort(scheme) : Number(portText);
	if (port < 1 || port > 65535) throw invalidAddress(text, `port ${port} is not between 1 and 65535`);

	const pathPrefix = path.replace(/\/+$/, "");
	return tcpAddress(protocol, host, port, pathPrefix);
}

function withoutBrackets(host: string): string {
	return host.replace(/^\[|\]$/g, "");
}

/** Without a port, a URL uses its scheme's standard port, and a plain host uses the agent's default port. */
function impliedPort(scheme: string | undefined): number {
	if (scheme === undefined) return defaultPort;
	return scheme === "https" ? 443 : 80;
}

function parseSocketAddress(text: string): AgentAddress {
	const socketPath = text.slice("unix://".length);
	if (socketPath === "") throw invalidAddress(text, "the socket path is missing");
	return { protocol: "http", host: "", port: 0, socketPath, pathPrefix: "", text };
}

/** Parses an IPv6 address without brackets or a port. Returns undefined if the text is not one. */
function parseBareIpv6(hostPortPath: string, protocol: "http" | "https"): AgentAddress | undefined {
	// A string such as `::1:8500` is a valid IPv6 address, but was almost certainly meant as an address plus a port.
	const [, host, port] = /^(::1|::):(\d{4,5})$/.exec(hostPortPath) ?? [];
	if (host !== undefined) throw invalidAddress(hostPortPath, `an IPv6 address must be in brackets: [${host}]:${port}`);
	return /^[0-9a-f]*:[0-9a-f:.]+$/i.test(hostPortPath)
		? tcpAddress(protocol, hostPortPath, defaultPort, "")
		: undefined;
}

function tcpAddress(protocol: "http" | "https", host: string, port: number, pathPrefix: string): AgentAddress {
	const displayText = host.includes(":") ? `[${host}]` : host;
	return { protocol, host, port, pathPrefix, text: `${protocol}://${displayText}:${port}${pathPrefix}` };
}

function throwInvalidFormat(text: string): never {
	throw invalidAddress(text, "invalid format");
}

function invalidAddress(text: string, reason: string): DiscoError {
	// Hide the text before an @, because it may contain a password.
	const displayText = quoteText(text.replace(/^([a-z0-9+.-]+:\/\/)?[^/]*@/i, "$1...@"));
	return new DiscoError(
		"ADDRESS_INVALID",
		`agent address ${displayText}: ${reason}; expected host:port, http://host:port, https://host:port or unix:///path`,
	);
}
