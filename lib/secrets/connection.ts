import http, { type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { ByteQueue } from "../collections/byte-queue.ts";
import { DiscoError, errorCode, errorMessage } from "../errors.ts";
import { openTransport, type Transport } from "../fetch/transport.ts";
import type { ClientFiles } from "../tls/client-files.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

export interface ConnectionSettings {
	/** The server's name in messages. */
	readonly name: string;
	/** `http://...`, `https://...` or `unix://PATH`. */
	readonly address: string;
	readonly tls: ClientFiles;
	/** The timeout for establishing a connection. */
	readonly connectMs: number;
	/** How long an idle connection stays open. With 0, each request uses a new connection. */
	readonly idleMs: number;
	readonly connectionsMax: number;
	/** The environment, which may configure a proxy. */
	readonly variables: Variables;
}

export interface Request {
	readonly method: "GET" | "PUT";
	/** The encoded path with its query. */
	readonly target: string;
	readonly headers: Readonly<Record<string, string>>;
	readonly body?: string | undefined;
	readonly timeoutMs: number;
	readonly signal?: AbortSignal | undefined;
}

export interface Response {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	readonly text: string;
}

/** An HTTP client for Vault or Nomad. */
export interface Connection {
	/** Errors: `SERVER_UNREACHABLE`, `ADDRESS_INVALID`, `TLS_FILE_UNREADABLE`, `PROXY_INVALID`. */
	send(request: Request): Promise<Response>;
	/** Closes idle connections. Requests in progress are allowed to finish, because they may create a lease. */
	close(): void;
}

/** Vault's own size limit for requests, and therefore for secrets. */
const responseBytesMax = 32 * 1024 * 1024;

/**
 * Creates a client for a server. It connects on the first request, and follows one redirect from a standby server to
 * the active one.
 */
export function openConnection(settings: ConnectionSettings): Connection {
	const transports = new Map<string, Promise<Transport>>();

	const sendTo = async (address: string, request: Request): Promise<Response> => {
		const pendingTransport = transports.get(address) ?? openServer(address, settings);
		transports.set(address, pendingTransport);
		const transport = await pendingTransport.catch((error: unknown) => {
			transports.delete(address);
			throw error;
		});

		return exchange(transport, request, settings).catch((error: unknown) => {
			const isTlsError = /^ERR_(?:TLS|SSL)|CERT|^UNABLE_TO|^EPROTO$/.test(errorCode(error) ?? "");
			// Discard the transport, so that the next attempt reads the certificates again. They may have been replaced.
			if (isTlsError) transports.delete(address);

			const reason = connectionErrorTexts[errorCode(error) ?? ""] ?? errorMessage(error).split("\n")[0];
			const advice = isTlsError ? "; check the scheme, the CA file and the server name" : "";
			const message = `cannot reach ${settings.name} at ${address}: ${reason}${advice}`;
			throw new DiscoError("SERVER_UNREACHABLE", message, { retryable: true });
		});
	};

	return {
		async send(request) {
			const response = await sendTo(settings.address, request);
			const active = findActiveServer(settings.address, request, response);
			return active === undefined ? response : sendTo(active, request);
		},
		close() {
			for (const pendingTransport of transports.values()) pendingTransport.then(closeIdle, () => undefined);
			transports.clear();
		},
	};
}

const connectionErrorTexts: Readonly<Record<string, string>> = {
	ECONNREFUSED: "connection refused; is it running?",
	ENOTFOUND: "no such host; check the address",
	ECONNRESET: "the connection was closed before the response was complete",
};

function closeIdle({ options }: Transport): void {
	for (const socket of Object.values(options.agent.freeSockets).flat()) socket?.destroy();
}

/**
 * Returns the address of the active server if a standby has redirected to it. The request carries the token, so a
 * redirect from HTTPS to HTTP is never followed.
 */
function findActiveServer(address: string, { target }: Request, { status, headers }: Response): string | undefined {
	const location = headers.location ?? "";
	if (![301, 302, 307, 308].includes(status) || !URL.canParse(location)) return undefined;

	const { protocol, origin, pathname } = new URL(location);
	const isAllowedProtocol = protocol === "https:" || (protocol === "http:" && !address.startsWith("https:"));
	if (!isAllowedProtocol) return undefined;

	// The location repeats the request's path. Everything before that path is the address of the active server.
	const [path = ""] = target.split("?");
	const at = decodeURIComponent(pathname).lastIndexOf(decodeURIComponent(path).replace(/\/$/, ""));
	return at < 0 ? undefined : origin + pathname.slice(0, at);
}

async function openServer(address: string, settings: ConnectionSettings): Promise<Transport> {
	const { idleMs, connectionsMax, connectMs, variables } = settings;
	const pool = { keepAlive: idleMs > 0, timeout: idleMs, maxSockets: connectionsMax };
	if (address.startsWith("unix://")) {
		const options = { agent: new http.Agent(pool), socketPath: address.slice("unix://".length) };
		return { start: http.request, options, prefix: "", headers: {} };
	}

	const url = parseServerUrl(address, settings.name);
	const tls = async () => (await import("../tls/client-files.ts")).tlsOptions(settings.tls);
	const transport = await openTransport(url, { variables, pool, tls, tunnelMs: connectMs });
	return { ...transport, prefix: transport.prefix + url.pathname.replace(/\/+$/, "") };
}

/** Parses an HTTP or HTTPS address. Error: `ADDRESS_INVALID`. */
function parseServerUrl(address: string, serverName: string): URL {
	const url = URL.canParse(address) ? new URL(address) : undefined;
	if (url === undefined || !/^https?:$/.test(url.protocol) || url.username !== "") {
		const advice = "expected https://HOST:PORT, http://HOST:PORT or unix://PATH, without a user name";
		throw new DiscoError("ADDRESS_INVALID", `the address of ${serverName} is invalid; ${advice}`);
	}
	return url;
}

/** Sends one request, and reads the complete response. */
async function exchange(transport: Transport, request: Request, settings: ConnectionSettings): Promise<Response> {
	const { method, target, body, timeoutMs, signal } = request;
	const outgoing = transport.start({
		...transport.options,
		method,
		path: transport.prefix + target,
		headers: { ...transport.headers, ...request.headers },
		...(signal === undefined ? {} : { signal }),
	});

	const timers: NodeJS.Timeout[] = [];
	let timeoutError: Error | undefined;
	const startTimeout = (ms: number, what: string) => {
		const abort = () => {
			timeoutError = new Error(`timed out waiting for a ${what}`);
			outgoing.destroy(timeoutError);
		};
		const timer = setTimeout(abort, ms);
		timers.push(timer);
		return timer;
	};

	// Time spent waiting for a free connection does not count toward the timeouts.
	outgoing.once("socket", (socket) => {
		startTimeout(timeoutMs, "response");
		const connecting = socket.connecting ? startTimeout(settings.connectMs, "connection") : undefined;
		if (connecting !== undefined) socket.once("connect", () => clearTimeout(connecting));
	});

	try {
		return await new Promise<Response>((resolve, reject) => {
			outgoing.on("error", reject).once("response", (incoming) => readResponse(incoming, resolve, reject));
			outgoing.end(body);
		});
	} catch (error) {
		// The server may close a keep-alive connection just as we reuse it. Only a GET is safe to retry in that case.
		const isStale = timeoutError === undefined && outgoing.reusedSocket && errorCode(error) === "ECONNRESET";
		if (isStale && method === "GET") return exchange(transport, request, settings);
		throw timeoutError ?? error;
	} finally {
		for (const timer of timers) clearTimeout(timer);
	}
}

function readResponse(
	incoming: IncomingMessage,
	resolve: (response: Response) => void,
	reject: (error: Error) => void,
) {
	const chunks = new ByteQueue();
	incoming.on("error", reject).on("data", (chunk: Buffer) => {
		chunks.push(chunk);
		if (chunks.sizeBytes > responseBytesMax)
			incoming.destroy(new Error(`the response is larger than ${responseBytesMax} bytes`));
	});
	incoming.once("end", () => {
		resolve({ status: incoming.statusCode ?? 0, headers: incoming.headers, text: chunks.takeAll().toString() });
	});
}

/** URL-encodes each segment of a path and keeps the slashes. */
export function encodePath(path: string): string {
	return path.split("/").map(encodeURIComponent).join("/");
}
