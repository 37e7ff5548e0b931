import {
	Agent,
	type ClientRequest,
	request as httpRequest,
	type IncomingHttpHeaders,
	type IncomingMessage,
} from "node:http";
import type { Agent as HttpsAgent } from "node:https";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import type { AgentAddress } from "../address.ts";
import { transportError } from "../errors.ts";
import type { ClientOptions } from "../options.ts";
import { headersFor, redirectedAddress, withheldError } from "./redirect.ts";
import {
	aborted,
	connectTimeoutMsDefault,
	idleConnectionMsDefault,
	noConnection,
	staleMax,
	timedOut,
} from "./transport-limits.ts";

/** A request as it is sent. */
export interface TransportRequest {
	readonly method: string;
	/** Encoded, with its query; starts with `/`. */
	readonly target: string;
	readonly headers: Readonly<Record<string, string>>;
	readonly body?: string | Uint8Array;
	readonly signal?: AbortSignal | undefined;
	/** Longest time for the whole call; 0: no limit. */
	readonly timeoutMs: number;
	/** Whether the request changes nothing, so that it can be repeated. */
	readonly isRead: boolean;
}

/** An answer whose body has not been read yet. Read it to the end or call `cancel`. */
export interface StreamedAnswer {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	/** Fails with `AGENT_UNREACHABLE`, `REQUEST_TIMEOUT` or `REQUEST_ABORTED`. */
	readonly body: AsyncIterable<Buffer>;
	cancel(): void;
}

export interface Transport {
	/**
	 * Sends a request, and resolves when the head of the answer has arrived.
	 * Errors: `AGENT_UNREACHABLE`, `TLS_FAILED`, `REQUEST_TIMEOUT`, `REQUEST_ABORTED`, `ANSWER_INVALID`, `TLS_FILE_UNREADABLE`.
	 */
	send(request: TransportRequest): Promise<StreamedAnswer>;
	/** Closes all connections, so that requests in progress fail. Can be called several times. */
	close(): void;
}

/**
 * Creates HTTP/1.1 connections to an agent and keeps them open. Each request in progress, including each blocking query, uses
 * its own.
 * `node:https` is loaded with the first TLS request, because that takes about 15 ms.
 */
export function createTransport(address: AgentAddress, options: ClientOptions): Transport {
	const idleMs = options.idleConnectionMs ?? idleConnectionMsDefault;
	const pool = { keepAlive: idleMs > 0, keepAliveMsecs: 30_000, maxSockets: Number.POSITIVE_INFINITY, timeout: idleMs };
	let plain: Agent | undefined;
	const plainAgent = () => {
		plain ??= new Agent(pool);
		return plain;
	};
	let secure: Promise<{ agent: HttpsAgent; request: typeof httpRequest }> | undefined;
	const loadSecure = () => {
		secure ??= Promise.all([import("node:https"), import("../../lib/tls/client-files.ts")]).then(
			([https, { tlsOptions }]) => ({
				agent: new https.Agent({ ...pool, ...tlsOptions(options.tls ?? {}) }),
				request: https.request,
			}),
		);
		return secure;
	};
	/** Counts the calls of `close`, because the requests that it ends must not be repeated. */
	let closings = 0;
	const attempt = (to: AgentAddress, request: TransportRequest) =>
		to.protocol === "http"
			? exchange(httpRequest, plainAgent(), to, request, options.connectTimeoutMs)
			: loadSecure().then((wire) => exchange(wire.request, wire.agent, to, request, options.connectTimeoutMs));
	const sendTo = async (to: AgentAddress, request: TransportRequest): Promise<StreamedAnswer> => {
		const closingsBefore = closings;
		for (let attempts = 1; ; attempts++) {
			try {
				return await attempt(to, request);
			} catch (error) {
				if (!(error instanceof StaleConnection)) throw error;
				// The agent may close a kept connection just when it is used again. When it stops, it closes all of them. Only requests that are
				// safe to repeat are sent again (RFC 9110 section 9.2.2).
				if (!request.isRead || attempts === staleMax || closings > closingsBefore) {
					throw transportError(error.cause, to.text);
				}
			}
		}
	};
	return {
		async send(request) {
			const response = await sendTo(address, request);
			const next = redirectedAddress(address, request, response);
			return next === undefined ? response : follow(address, next, request, response, sendTo);
		},
		close() {
			closings++;
			plain?.destroy();
			secure?.then(({ agent }) => agent.destroy()).catch(() => undefined);
		},
	};
}

const redirectsMax = 5;

/** Repeats a request, with its method and body, at each address to which the answers redirect. */
async function follow(
	from: AgentAddress,
	first: AgentAddress,
	request: TransportRequest,
	redirect: StreamedAnswer,
	sendTo: (to: AgentAddress, request: TransportRequest) => Promise<StreamedAnswer>,
): Promise<StreamedAnswer> {
	let [to, response] = [first, redirect];
	let { headers } = request;
	for (let count = 0; count < redirectsMax; count++) {
		response.cancel();
		headers = headersFor(to, from, headers);
		response = await sendTo(to, { ...request, headers });
		const next = redirectedAddress(to, request, response);
		if (next === undefined) {
			if (headers === request.headers || !isForToken(response)) return response;
			response.cancel();
			throw withheldError(from, to);
		}
		to = next;
	}
	response.cancel();
	throw new DiscoError("REDIRECTED_TOO_OFTEN", `the agent at ${from.text} redirects more than ${redirectsMax} times`);
}

/** Returns whether a request without a token was refused, or its answer was filtered. */
function isForToken({ status, headers }: StreamedAnswer): boolean {
	return status === 401 || status === 403 || headers["x-consul-results-filtered-by-acls"] === "true";
}

/** The agent closed a kept connection just when it was used again. */
class StaleConnection extends Error {}

function exchange(
	start: typeof httpRequest,
	agent: Agent,
	address: AgentAddress,
	request: TransportRequest,
	connectTimeoutMs = connectTimeoutMsDefault,
): Promise<StreamedAnswer> {
	return new Promise((resolve, reject) => {
		if (request.signal?.aborted === true) {
			reject(aborted());
			return;
		}
		const outgoing = start({
			agent,
			method: request.method,
			path: address.pathPrefix + request.target,
			headers: withLength(request),
			...(address.socketPath === undefined
				? { host: address.host, port: address.port }
				: { socketPath: address.socketPath, headers: { host: "localhost", ...withLength(request) } }),
		});
		const limits = watchLimits(outgoing, address, request, connectTimeoutMs);
		let answered = false;
		outgoing.once("response", (incoming) => {
			answered = true;
			resolve({
				status: incoming.statusCode ?? 0,
				headers: incoming.headers,
				body: readBody(incoming, address, limits),
				cancel: () => {
					limits.stop();
					incoming.destroy();
				},
			});
		});
		outgoing.on("error", (error) => {
			if (answered) return;
			limits.stop();
			const stale =
				limits.broken() === undefined && outgoing.reusedSocket && /^E(?:CONNRESET|PIPE)$/.test(errorCode(error) ?? "");
			reject(
				stale
					? new StaleConnection("kept connection closed", { cause: error })
					: (limits.broken() ?? transportError(error, address.text)),
			);
		});
		outgoing.end(request.body);
	});
}

/** Ends an exchange early: when the caller's signal is aborted, or when the connection or the whole answer takes too long. */
interface Limits {
	/** Returns why the exchange was ended; undefined if it was not. */
	broken(): DiscoError | undefined;
	stop(): void;
}

function watchLimits(
	outgoing: ClientRequest,
	address: AgentAddress,
	request: TransportRequest,
	connectTimeoutMs: number,
): Limits {
	let reason: DiscoError | undefined;
	const strike = (error: DiscoError) => {
		reason ??= error;
		stop();
		outgoing.destroy(reason);
	};
	const onAbort = () => strike(aborted());
	request.signal?.addEventListener("abort", onAbort, { once: true });
	const whole =
		request.timeoutMs > 0
			? setTimeout(() => strike(timedOut(address, request, request.timeoutMs)), request.timeoutMs)
			: undefined;
	let connecting: NodeJS.Timeout | undefined;
	outgoing.once("socket", (socket) => {
		if (!socket.connecting || reason !== undefined) return;
		connecting = setTimeout(() => {
			strike(noConnection(address, connectTimeoutMs));
		}, connectTimeoutMs);
		socket.once("connect", () => clearTimeout(connecting));
	});
	const stop = () => {
		clearTimeout(whole);
		clearTimeout(connecting);
		request.signal?.removeEventListener("abort", onAbort);
	};
	return { broken: () => reason, stop };
}

async function* readBody(incoming: IncomingMessage, address: AgentAddress, limits: Limits): AsyncGenerator<Buffer> {
	try {
		for await (const chunk of incoming) yield chunk as Buffer;
	} catch (error) {
		throw limits.broken() ?? transportError(error, address.text);
	} finally {
		limits.stop();
	}
	const broken = limits.broken();
	if (broken !== undefined) throw broken;
}

function withLength(request: TransportRequest): Record<string, string> {
	const headers: Record<string, string> = { ...request.headers };
	if (request.body !== undefined) headers["content-length"] = String(Buffer.byteLength(request.body));
	else if (request.method !== "GET" && request.method !== "HEAD") headers["content-length"] = "0";
	return headers;
}
