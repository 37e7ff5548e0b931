import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createConnection, createServer, isIPv6, type Socket } from "node:net";
import type { Address, Connection, DatagramSocket, Listener, Network, StreamOptions } from "../env/index.ts";
import { assert, DiscoError, errorCode, errorMessage } from "../errors.ts";

/** Implements `Network` with Node's UDP and TCP sockets. */
export const nodeNetwork: Network = { bindDatagram, listen, connect };

/**
 * Size of the buffer in which packets wait while the event loop is busy. The system may allow less
 * (`net.core.rmem_max`).
 */
const receiveBufferBytes = 2 * 1024 * 1024;

async function bindDatagram(
	local: Address,
	onPacket: (packet: Uint8Array, from: Address) => void,
): Promise<DatagramSocket> {
	const socket = createSocket({ type: isIPv6(local.host) ? "udp6" : "udp4", recvBufferSize: receiveBufferBytes });
	socket.on("message", (packet, from) => onPacket(packet, { host: from.address, port: from.port }));

	await bindOrThrow(local, () => {
		socket.bind({ address: local.host, port: local.port, exclusive: true });
		return once(socket, "listening");
	});

	// A packet that cannot be sent counts as lost.
	socket.on("error", () => undefined);

	let closed: Promise<void> | undefined;
	return {
		local: { host: local.host, port: socket.address().port },
		send: (packet, to) => {
			if (closed !== undefined) return;
			try {
				socket.send(packet, to.port, to.host, () => undefined);
			} catch {
				// Node rejects some addresses immediately, such as port 0. Such a packet also counts as lost.
			}
		},
		close: () => {
			closed ??= new Promise((resolve) => socket.close(() => resolve()));
			return closed;
		},
	};
}

async function listen(
	local: Address,
	onConnection: (connection: Connection) => void,
	{ halfOpen = false }: StreamOptions = {},
): Promise<Listener> {
	const server = createServer({ noDelay: true, allowHalfOpen: halfOpen }, (socket) =>
		onConnection(wrapSocket(socket, halfOpen)),
	);

	await bindOrThrow(local, () => {
		server.listen({ host: local.host, port: local.port, exclusive: true });
		return once(server, "listening");
	});
	server.on("error", () => undefined);

	const address = server.address();
	let closed: Promise<void> | undefined;
	return {
		local: { host: local.host, port: typeof address === "object" && address !== null ? address.port : local.port },
		close: () => {
			// Accepted connections are closed by the code that received them, so this does not wait for them.
			closed ??= new Promise((resolve) => {
				server.close();
				resolve();
			});
			return closed;
		},
	};
}

async function connect(
	to: Address,
	{ timeoutMs, halfOpen = false }: { readonly timeoutMs: number } & StreamOptions,
): Promise<Connection> {
	const target = `${to.host}:${to.port}`;
	if (!(to.port > 0 && to.port <= 65535)) throw new DiscoError("CONNECTION_REFUSED", `${target}: invalid port`);

	const socket = createConnection({ host: to.host, port: to.port, noDelay: true, allowHalfOpen: halfOpen });
	const timeout = AbortSignal.timeout(timeoutMs);

	try {
		await once(socket, "connect", { signal: timeout });
		return wrapSocket(socket, halfOpen);
	} catch (error) {
		socket.destroy();
		if (timeout.aborted || errorCode(error) === "ETIMEDOUT")
			throw new DiscoError("CONNECT_TIMEOUT", `${target} did not respond within ${timeoutMs} ms`, {
				cause: error,
				retryable: true,
			});
		throw new DiscoError("CONNECTION_REFUSED", `${target} refused the connection: ${errorMessage(error)}`, {
			cause: error,
			retryable: true,
		});
	}
}

const sockets = new WeakMap<Connection, Socket>();

/**
 * Returns the socket behind a `nodeNetwork` connection, for callers that run TLS or HTTP/2 over it. Returns undefined
 * for other connections.
 */
export function socketOf(connection: Connection): Socket | undefined {
	return sockets.get(connection);
}

/**
 * Returns the first byte of a connection without consuming it, or undefined if the connection ends first. Works only
 * for `nodeNetwork` connections that have not been read from yet.
 */
export async function peekFirstByte(connection: Connection): Promise<number | undefined> {
	const socket = socketOf(connection);
	assert(socket !== undefined, "a connection of nodeNetwork");

	for (;;) {
		const byte: Buffer | null = socket.read(1);
		if (byte !== null) {
			socket.unshift(byte);
			return byte[0];
		}
		if (socket.readableEnded || socket.destroyed) return undefined;
		await waitForAnyEvent(socket, ["readable", "end", "close"]);
	}
}

function waitForAnyEvent(socket: Socket, events: readonly string[]): Promise<void> {
	return new Promise((resolve) => {
		const done = () => {
			for (const event of events) socket.off(event, done);
			resolve();
		};
		for (const event of events) socket.on(event, done);
	});
}

/**
 * Wraps a Node socket in a `Connection`. If `createEmptyStreamError` is given and the peer ends its stream without
 * sending any data, reading fails with the error that it returns.
 */
export function wrapSocket(socket: Socket, halfOpen: boolean, createEmptyStreamError?: () => DiscoError): Connection {
	// Errors reach the caller through reads and writes instead.
	socket.on("error", () => undefined);

	const connection: Connection = {
		remote: { host: socket.remoteAddress ?? "", port: socket.remotePort ?? 0 },
		write: (bytes) =>
			new Promise((resolve, reject) => {
				if (!socket.writable) return reject(connectionLost(undefined));
				socket.write(bytes, (error) => (error ? reject(connectionLost(error)) : resolve()));
			}),
		incoming: readChunks(socket, halfOpen, createEmptyStreamError),
		...(halfOpen ? { endWrite: () => new Promise((resolve) => socket.end(() => resolve())) } : {}),
		close: () =>
			new Promise((resolve) => {
				if (socket.destroyed) return resolve();
				socket.once("close", () => resolve());
				// Flush pending writes, but do not wait for the peer to end its stream.
				socket.end(() => socket.destroy());
			}),
	};

	sockets.set(connection, socket);
	return connection;
}

async function* readChunks(
	socket: Socket,
	halfOpen: boolean,
	createEmptyStreamError: (() => DiscoError) | undefined,
): AsyncGenerator<Uint8Array> {
	// This is cleared as soon as any data arrives.
	let createErrorAtEnd = createEmptyStreamError;
	try {
		// Iterating over the socket itself would destroy it when the peer ends its stream, but a half-open one must stay
		// writable.
		for await (const chunk of halfOpen ? socket.iterator({ destroyOnReturn: false }) : socket) {
			createErrorAtEnd = undefined;
			yield chunk;
		}
	} catch (error) {
		// A premature close without an error on the socket means that we closed it ourselves, which is not a failure.
		if (errorCode(error) === "ERR_STREAM_PREMATURE_CLOSE" && socket.errored === null) return;
		throw connectionLost(error);
	}

	if (createErrorAtEnd !== undefined) throw createErrorAtEnd();
}

async function bindOrThrow(local: Address, bind: () => Promise<unknown>): Promise<void> {
	try {
		await bind();
	} catch (error) {
		const code = errorCode(error) === "EADDRINUSE" ? "ADDRESS_IN_USE" : "ADDRESS_NOT_AVAILABLE";
		const reason = code === "ADDRESS_IN_USE" ? "it is in use" : errorMessage(error);
		throw new DiscoError(code, `cannot listen on ${local.host}:${local.port}: ${reason}`, { cause: error });
	}
}

function connectionLost(cause: unknown): DiscoError {
	return new DiscoError("CONNECTION_LOST", "the connection broke", { cause, retryable: true });
}
