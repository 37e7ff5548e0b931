import { request } from "node:http";
import { isIP, type Socket } from "node:net";
import { DiscoError, errorMessage } from "../errors.ts";
import { hostPort } from "../net/ip-address.ts";
import { ipNetworks, isCidr } from "../net/ip-networks.ts";
import { markAsNewConnection } from "../net/new-connection.ts";

/** The server to which a request is addressed. `host` is a name or an IP address without brackets. */
export interface ProxyTarget {
	readonly protocol: "http" | "https";
	readonly host: string;
	readonly port: number;
}

/** An HTTP proxy. */
export interface HttpProxy extends ProxyTarget {
	/** The headers to send to the proxy. They can contain its password. */
	readonly headers: Readonly<Record<string, string>>;
}

/**
 * Returns the proxy to use for a server, or undefined for a direct connection. It follows Go's rules: `HTTPS_PROXY` or
 * `HTTP_PROXY` (in upper or lower case) applies, depending on the server's protocol. Loopback addresses and the hosts
 * in `NO_PROXY` use no proxy. Fails with `PROXY_INVALID`.
 */
export function selectProxy(
	target: ProxyTarget,
	variables: Readonly<Record<string, string | undefined>>,
): HttpProxy | undefined {
	const readVariable = (name: string) => (variables[name] || variables[name.toLowerCase()] || "").trim();
	const name = `${target.protocol.toUpperCase()}_PROXY`;
	const text = readVariable(name);

	const host = target.host.toLowerCase();
	if (text === "") return undefined;
	// Go's HTTP client bypasses the proxy for any spelling of a loopback address, such as `::ffff:7f00:1`. So do we.
	const isExempt = host === "localhost" || ipNetworks(["127.0.0.0/8", "::1/128"]).has(host);
	if (isExempt) return undefined;

	const noProxyEntries = readVariable("NO_PROXY").toLowerCase().split(",");
	if (noProxyEntries.some((entry) => matchesNoProxy(host, target.port, entry.trim()))) return undefined;

	return parseProxy(text.includes("://") ? text : `http://${text}`, name);
}

/** Parses a proxy's URL. `name` is the environment variable that it came from, for the error message. */
function parseProxy(text: string, name: string): HttpProxy {
	const url = URL.canParse(text) ? new URL(text) : undefined;
	if (url === undefined || !/^https?:$/.test(url.protocol)) {
		// The message does not include the value, because it may contain a password.
		throw new DiscoError("PROXY_INVALID", `${name} is not an HTTP proxy; use http://HOST:PORT or https://HOST:PORT`);
	}

	const protocol = url.protocol === "https:" ? "https" : "http";

	// Percent-decode the credentials byte by byte. Unlike `decodeURIComponent`, this accepts bytes that are not UTF-8.
	const credentials = `${url.username}:${url.password}`.replace(/%([\da-f]{2})/gi, (_, hex: string) =>
		String.fromCharCode(Number.parseInt(hex, 16)),
	);

	return {
		protocol,
		host: url.hostname.replace(/^\[|\]$/g, ""),
		port: Number(url.port || (protocol === "https" ? 443 : 80)),
		headers:
			credentials === ":"
				? {}
				: { "proxy-authorization": `Basic ${Buffer.from(credentials, "latin1").toString("base64")}` },
	};
}

/**
 * Matches a host against one entry of `NO_PROXY`: `*`, a network, an address, a domain, or `.domain` for subdomains
 * only. The entry may include a port.
 */
function matchesNoProxy(host: string, port: number, entry: string): boolean {
	if (entry === "*") return true;
	if (isCidr(entry)) return ipNetworks([entry]).has(host);

	const { name, port: entryPort } = splitNoProxyEntry(entry);
	if (name === "" || (entryPort !== undefined && Number(entryPort) !== port)) return false;

	if (isIP(host) !== 0) return host === name;
	const domain = name.replace(/^\*\./, ".");
	return domain.startsWith(".") ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

const bracketedIpv6Pattern = /^\[(.+)\](?::(\d+))?$/;
const hostAndPortPattern = /^([^:]+):(\d+)$/;

/** Splits `[IPV6]`, `[IPV6]:PORT` or `HOST:PORT`. Any other entry is a host without a port. */
function splitNoProxyEntry(entry: string): { readonly name: string; readonly port: string | undefined } {
	const match = bracketedIpv6Pattern.exec(entry) ?? hostAndPortPattern.exec(entry);
	return { name: match?.[1] ?? entry, port: match?.[2] };
}

/**
 * Opens a TCP connection to a server through a proxy (CONNECT). The caller starts TLS on it. Fails with `PROXY_FAILED`.
 */
export async function openTunnel(
	proxy: HttpProxy,
	target: ProxyTarget,
	timeoutMs: number,
	signal?: AbortSignal,
): Promise<Socket> {
	const startRequest = proxy.protocol === "https" ? (await import("node:https")).request : request;
	const tls = proxy.protocol === "https" ? (await import("../tls/client.ts")).clientTls() : {};

	const path = hostPort(target.host, target.port);
	const headers = { ...proxy.headers, host: path };
	const outgoing = startRequest({
		...tls,
		host: proxy.host,
		port: proxy.port,
		method: "CONNECT",
		path,
		headers,
		agent: false,
		signal,
	});

	return new Promise((resolve, reject) => {
		const timer = setTimeout(() => outgoing.destroy(new Error(`no response within ${timeoutMs} ms`)), timeoutMs);
		const fail = (reason: string) => {
			clearTimeout(timer);
			const message = `the proxy ${hostPort(proxy.host, proxy.port)} failed to connect to ${path}: ${reason}`;
			reject(new DiscoError("PROXY_FAILED", message, { retryable: true }));
		};

		outgoing.on("error", (error) => fail(errorMessage(error)));
		outgoing.once("connect", ({ statusCode }, socket, head) => {
			if (statusCode !== 200) {
				socket.destroy();
				fail(`it returned status ${statusCode}`);
				return;
			}

			clearTimeout(timer);
			if (head.length > 0) socket.unshift(head);
			markAsNewConnection(socket);
			resolve(socket);
		});

		outgoing.end();
	});
}
