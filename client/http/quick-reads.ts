import type { AgentAddress } from "../address.ts";
import type { ClientOptions } from "../options.ts";
import type { Answer, Exchange } from "./exchange.ts";
import { QuickConnection } from "./quick-connection.ts";
import type { TransportRequest } from "./transport.ts";
import { aborted, connectTimeoutMsDefault, idleConnectionMsDefault, staleMax } from "./transport-limits.ts";

/** Limits the idle connections, as `node:http` does. */
const idleMax = 256;

/**
 * Sends requests that change nothing over plain HTTP. A program that sends a thousand of them and ends would spend most of its time in `node:http`. Everything
 * unusual is left to it.
 */
export interface QuickReads {
	/**
	 * Returns the complete answer, or undefined if `node:http` must send the request: immediately because of the request, or later because of
	 * the answer's form. Errors: those of `Transport.send`, and `ANSWER_TOO_LARGE`.
	 */
	read(request: TransportRequest, bytesMax: number): Promise<Answer | undefined> | undefined;
	/** Closes all connections, so that requests in progress fail. */
	close(): void;
}

/** Returns undefined if these options need `node:http`. */
export function createQuickReads(address: AgentAddress, options: ClientOptions): QuickReads | undefined {
	const idleMs = options.idleConnectionMs ?? idleConnectionMsDefault;
	if (options.quickReads !== true || address.protocol !== "http" || idleMs <= 0) return undefined;
	const connectTimeoutMs = options.connectTimeoutMs ?? connectTimeoutMsDefault;
	const all = new Set<QuickConnection>();
	const idle: QuickConnection[] = [];
	const pool = {
		address,
		idleMs,
		connectTimeoutMs,
		repeat: start,
		keep(connection: QuickConnection) {
			if (idle.length < idleMax) idle.push(connection);
			else connection.close();
		},
		forget(connection: QuickConnection) {
			all.delete(connection);
			const at = idle.indexOf(connection);
			if (at >= 0) idle.splice(at, 1);
		},
	};

	/** Sends the request on a kept connection, if there is one. */
	function start(exchange: Exchange): void {
		let connection = exchange.stale < staleMax ? idle.pop() : undefined;
		if (connection === undefined) {
			connection = new QuickConnection(pool);
			all.add(connection);
		}
		connection.start(exchange);
	}

	return {
		read(request, bytesMax) {
			const text = requestText(address, request);
			if (text === undefined) return undefined;
			return new Promise((resolve, reject) => {
				if (request.signal?.aborted === true) reject(aborted());
				else start({ request, text, bytesMax, resolve, reject, stale: 0 });
			});
		},
		close() {
			for (const connection of all) connection.close();
		},
	};
}

/** Returns undefined if the request contains something that `node:http` refuses or changes. */
function requestText(address: AgentAddress, request: TransportRequest): string | undefined {
	const { method, target, headers, body } = request;
	const path = address.pathPrefix + target;
	if (!/^\/[!-~]*$/.test(path)) return undefined;
	// The text is sent with one byte for each character.
	if (body !== undefined && (typeof body !== "string" || !/^[\t -~]*$/.test(body))) return undefined;
	let text = `${method} ${path} HTTP/1.1\r\n`;
	const entries = Object.entries(headers);
	// `node:http` sends only the last of two headers whose names differ in case, such as the caller's token instead of the client's.
	if (new Set(entries.map(([name]) => name.toLowerCase())).size < entries.length) return undefined;
	for (const [name, value] of entries) {
		if (!/^[\w-]+$/.test(name) || /^(?:host|connection|expect|content-length)$/i.test(name)) return undefined;
		if (!/^[\t -~]*$/.test(value)) return undefined;
		text += `${name}: ${value}\r\n`;
	}
	if (body !== undefined) text += `Content-Length: ${body.length}\r\n`;
	return `${text}Host: ${hostOf(address)}\r\nConnection: keep-alive\r\n\r\n${body ?? ""}`;
}

function hostOf({ host, port, socketPath }: AgentAddress): string {
	if (socketPath !== undefined) return "localhost";
	const name = host.includes(":") ? `[${host}]` : host;
	return port === 80 ? name : `${name}:${port}`;
}
