import type { AgentAddress } from "../address.ts";
import type { ClientOptions } from "../options.ts";
import type { Answer, Exchange } from "./exchange.ts";
import { QuickConnection } from "./quick-connection.ts";
import type { TransportRequest } from "./transport.ts";
import {
	abortedError,
	connectTimeoutMsDefault,
	idleConnectionMsDefault,
	staleAttemptsMax,
} from "./transport-limits.ts";

/** Maximum number of idle connections, as in `node:http`. */
const idleConnectionsMax = 256;

/** Matches a path that consists of printable ASCII without spaces. */
const plainPathPattern = /^\/[!-~]*$/;
/** Matches text that consists of printable ASCII, spaces and tabs. */
const plainTextPattern = /^[\t -~]*$/;
const headerNamePattern = /^[\w-]+$/;
/** Matches the headers that control the connection or the transfer of the body, which the caller may not set here. */
const transferHeaderPattern = /^(?:host|connection|expect|content-length)$/i;

/**
 * A minimal client for read-only requests over plain HTTP. Without it, a program that sends a thousand requests and
 * exits would spend most of its time in `node:http`. Requests and responses that it does not support are left to
 * `node:http`.
 */
export interface QuickReads {
	/**
	 * Returns the complete response, or undefined if the caller must fall back to `node:http`. An unsupported request
	 * returns undefined immediately; an unsupported response resolves to undefined. Errors: those of `Transport.send`,
	 * and `ANSWER_TOO_LARGE`.
	 */
	read(request: TransportRequest, bytesMax: number): Promise<Answer | undefined> | undefined;
	/** Closes all connections, which fails any requests in progress. */
	close(): void;
}

/** Creates the client, or returns undefined if these options require `node:http`. */
export function createQuickReads(address: AgentAddress, options: ClientOptions): QuickReads | undefined {
	const idleMs = options.idleConnectionMs ?? idleConnectionMsDefault;
	if (options.quickReads !== true || address.protocol !== "http" || idleMs <= 0) return undefined;

	const connectTimeoutMs = options.connectTimeoutMs ?? connectTimeoutMsDefault;
	const connections = new Set<QuickConnection>();
	const idle: QuickConnection[] = [];
	const pool = {
		address,
		idleMs,
		connectTimeoutMs,
		retry: start,
		onIdle(connection: QuickConnection) {
			if (idle.length < idleConnectionsMax) idle.push(connection);
			else connection.close();
		},
		onClosed(connection: QuickConnection) {
			connections.delete(connection);
			const position = idle.indexOf(connection);
			if (position >= 0) idle.splice(position, 1);
		},
	};

	/**
	 * Sends the request on an idle connection if there is one. Opens a new connection otherwise, or if the request has
	 * already run into too many closed ones.
	 */
	function start(exchange: Exchange): void {
		let connection = exchange.staleAttempts < staleAttemptsMax ? idle.pop() : undefined;
		if (connection === undefined) {
			connection = new QuickConnection(pool);
			connections.add(connection);
		}
		connection.start(exchange);
	}

	return {
		read(request, bytesMax) {
			const text = serializeRequest(address, request);
			if (text === undefined) return undefined;
			return new Promise((resolve, reject) => {
				if (request.signal?.aborted === true) reject(abortedError());
				else start({ request, text, bytesMax, resolve, reject, staleAttempts: 0 });
			});
		},
		close() {
			for (const connection of connections) connection.close();
		},
	};
}

/** Serializes a request. Returns undefined if it contains something that `node:http` would reject or modify. */
function serializeRequest(address: AgentAddress, request: TransportRequest): string | undefined {
	const { method, target, headers, body } = request;
	const path = address.pathPrefix + target;
	if (!plainPathPattern.test(path)) return undefined;

	// The request is sent as Latin-1, one byte per character, so the body must be plain ASCII.
	if (body !== undefined && (typeof body !== "string" || !plainTextPattern.test(body))) return undefined;

	let text = `${method} ${path} HTTP/1.1\r\n`;
	const entries = Object.entries(headers);
	// If two header names differ only in case, `node:http` sends just the last one (for example, the caller's token
	// instead of the client's). Leave such requests to it, so that both clients behave alike.
	if (hasDuplicateNames(entries)) return undefined;
	for (const [name, value] of entries) {
		if (!isSupportedHeader(name, value)) return undefined;
		text += `${name}: ${value}\r\n`;
	}

	if (body !== undefined) text += `Content-Length: ${body.length}\r\n`;
	return `${text}Host: ${hostHeader(address)}\r\nConnection: keep-alive\r\n\r\n${body ?? ""}`;
}

function hasDuplicateNames(headers: readonly (readonly [name: string, value: string])[]): boolean {
	const distinctNames = new Set(headers.map(([name]) => name.toLowerCase()));
	return distinctNames.size < headers.length;
}

function isSupportedHeader(name: string, value: string): boolean {
	const isValid = headerNamePattern.test(name) && plainTextPattern.test(value);
	return isValid && !transferHeaderPattern.test(name);
}

function hostHeader({ host, port, socketPath }: AgentAddress): string {
	if (socketPath !== undefined) return "localhost";
	const name = host.includes(":") ? `[${host}]` : host;
	return port === 80 ? name : `${name}:${port}`;
}
