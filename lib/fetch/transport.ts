import http from "node:http";
import type { AgentOptions } from "node:https";
import { isIP } from "node:net";
import { type HttpProxy, openTunnel, type ProxyTarget, selectProxy } from "./http-proxy.ts";

/** Describes how to send requests to one server, directly or through a proxy. */
export interface Transport {
	/** `http.request` or `https.request`. */
	readonly start: typeof http.request;
	readonly options: http.RequestOptions & { readonly agent: http.Agent };
	/** The text to prepend to each request's path. */
	readonly prefix: string;
	/** The headers to add to each request. They can contain the proxy's password. */
	readonly headers: Readonly<Record<string, string>>;
}

export interface TransportOptions {
	/** Environment variables that can specify a proxy. */
	readonly variables: Readonly<Record<string, string | undefined>>;
	/** The options of the connection pool (default: one connection for each request). */
	readonly pool?: http.AgentOptions;
	/** Returns the TLS options for the server. It is called only for HTTPS, so that TLS loads on first use. */
	readonly tls: () => Promise<AgentOptions>;
	/** `tunnelMs` and `signal` limit the opening of a tunnel through a proxy. */
	readonly tunnelMs: number;
	readonly signal?: AbortSignal;
}

/** Returns the transport for the origin of a URL. It does not connect yet. Error: `PROXY_INVALID`. */
export async function openTransport(url: URL, options: TransportOptions): Promise<Transport> {
	const target = toProxyTarget(url);
	const proxy = selectProxy(target, options.variables);

	// With a proxy, HTTPS goes through a CONNECT tunnel, while plain HTTP is sent to the proxy itself with the full URL
	// as the path.
	const isForwarded = proxy !== undefined && target.protocol === "http";
	const { protocol, host, port } = isForwarded ? proxy : target;
	const route = isForwarded
		? { prefix: url.origin, headers: { ...proxy.headers, Host: url.host } }
		: { prefix: "", headers: {} };
	if (protocol === "http")
		return { ...route, start: http.request, options: { agent: new http.Agent(options.pool), host, port } };

	const https = await import("node:https");
	const tls = isForwarded ? (await import("../tls/client.ts")).clientTls() : await options.tls();
	// SNI must not carry an IP address, and an empty name turns it off.
	const agent = new https.Agent({ ...options.pool, servername: isIP(host) === 0 ? host : "", ...tls });
	if (proxy !== undefined && !isForwarded) connectThroughProxy(agent, proxy, target, options);
	return { ...route, start: https.request, options: { agent, host, port } };
}

function toProxyTarget({ protocol, hostname, port }: URL): ProxyTarget {
	if (protocol !== "http:" && protocol !== "https:") throw new Error("the address must begin with http:// or https://");
	const isSecure = protocol === "https:";
	return {
		protocol: isSecure ? "https" : "http",
		host: hostname.replace(/^\[|\]$/g, ""),
		port: Number(port || (isSecure ? 443 : 80)),
	};
}

/** Makes an HTTPS agent open a tunnel through the proxy for each connection, and start TLS inside that tunnel. */
function connectThroughProxy(
	agent: http.Agent,
	proxy: HttpProxy,
	target: ProxyTarget,
	{ tunnelMs, signal }: TransportOptions,
): void {
	type Connect = (options: object, done?: (error: unknown, socket?: unknown) => void) => unknown;
	const connecting = agent as unknown as { createConnection: Connect };
	const startTls = connecting.createConnection.bind(agent);
	connecting.createConnection = (options, done) => {
		void openTunnel(proxy, target, tunnelMs, signal)
			.then((socket) => startTls({ ...options, socket }))
			.then((socket) => done?.(null, socket), done);
	};
}
