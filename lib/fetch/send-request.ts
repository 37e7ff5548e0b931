import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";
import { urlToHttpOptions } from "node:url";
import { openTransport } from "./transport.ts";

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
	const { method = "GET", body, signal, variables = {}, timeoutMs: tunnelMs } = options;
	const tls = async () => ({
		...(await import("../tls/client.ts")).clientTls({ ca: options.ca }),
		...(options.verifies === false && { rejectUnauthorized: false }),
	});
	const transport = await openTransport(url, { variables, tls, tunnelMs, signal });

	const request = transport.start({
		...transport.options,
		method,
		path: transport.prefix + url.pathname + url.search,
		auth: urlToHttpOptions(url).auth,
		headers: { Host: url.host, "User-Agent": "disco", ...transport.headers, ...options.headers },
		signal,
	});

	return new Promise((resolve, reject) => {
		request.on("response", resolve).on("error", reject);
		// A 101 (Switching Protocols) response emits neither `response` nor `error`, so without this the promise would
		// never settle.
		request.on("close", () => reject(new Error("the connection was closed without a response")));
		request.end(body);
	});
}
