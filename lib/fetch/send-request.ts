import { type IncomingMessage, type OutgoingHttpHeaders, request as requestHttp } from "node:http";
import { isIP } from "node:net";
import { openTunnel, type ProxyTarget, selectProxy } from "./http-proxy.ts";

export interface SendOptions {
	/** Default: `GET`. */
	readonly method?: string;
	readonly headers: Readonly<OutgoingHttpHeaders>;
	readonly body?: string | Buffer | undefined;
	/** The CA certificates to trust, in PEM format (default: the system's). */
	readonly ca?: readonly string[] | undefined;
	/** Whether to verify the server's certificate (default: true). */
	readonly verifies?: boolean;
	/** Environment variables that can specify a proxy (default: none). */
	readonly variables?: Readonly<Record<string, string | undefined>> | undefined;
	/** Limits only the time to open a tunnel through a proxy. Use `signal` to limit the rest of the request. */
	readonly timeoutMs: number;
	readonly signal: AbortSignal;
}

/**
 * Sends one request on its own connection, through the proxy that the variables specify. Resolves when the response
 * headers have arrived.
 */
export async function sendRequest(url: URL, options: SendOptions): Promise<IncomingMessage> {
	const { method = "GET", body, signal } = options;
	const target = toProxyTarget(url);
	const proxy = selectProxy(target, options.variables ?? {});
	const headers = { Host: url.host, "User-Agent": "disco", ...options.headers };

	// With a proxy, HTTPS goes through a CONNECT tunnel, while plain HTTP is sent to the proxy itself with the full URL
	// as the path.
	const isTunnel = proxy !== undefined && target.protocol === "https";
	const isForwarded = proxy !== undefined && !isTunnel;
	const { protocol, host, port } = isForwarded ? proxy : target;
	const requestOptions = isForwarded
		? { path: url.origin + url.pathname + url.search, headers: { ...headers, ...proxy.headers } }
		: { headers };
	const commonOptions = { ...requestOptions, method, protocol: `${protocol}:`, hostname: host, port, signal };

	let request: ReturnType<typeof requestHttp>;
	if (protocol === "http") {
		request = requestHttp(url, { ...commonOptions, agent: false });
	} else {
		const [https, { clientTls }] = await Promise.all([import("node:https"), import("../tls/client.ts")]);
		const tlsOptions = {
			...clientTls({ ca: options.ca }),
			...(options.verifies === false && { rejectUnauthorized: false }),
			// SNI must not carry an IP address, and an empty name turns it off.
			servername: isIP(host) === 0 ? host : "",
		};

		const tunnelOptions = isTunnel ? { socket: await openTunnel(proxy, target, options.timeoutMs, signal) } : {};
		const agent = new https.Agent({ ...tlsOptions, ...tunnelOptions });
		request = https.request(url, { ...commonOptions, agent });
	}

	return finishRequest(request, body);
}

/** Sends the body, and resolves when the response headers have arrived. */
function finishRequest(request: ReturnType<typeof requestHttp>, body: SendOptions["body"]): Promise<IncomingMessage> {
	return new Promise((resolve, reject) => {
		request.on("response", resolve).on("error", reject);
		// A 101 (Switching Protocols) response emits neither `response` nor `error`, so without this the promise would
		// never settle.
		request.on("close", () => reject(new Error("the connection was closed without a response")));
		request.end(body);
	});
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
