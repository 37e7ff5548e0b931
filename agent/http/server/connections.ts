import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { Server as TlsServer } from "node:tls";
import { Connection, type ConnectionDependencies } from "./connection.ts";

/** The open connections of all listening addresses. */
export class Connections {
	readonly #deps: ConnectionDependencies;
	readonly #bySocket = new Map<Duplex, Connection>();

	constructor(deps: ConnectionDependencies) {
		this.#deps = deps;
	}

	/** Tracks the connections that a server accepts. */
	watch(server: Server): void {
		server.on("connection", () => this.#deps.queue.makeRoomForConnections());
		// An HTTPS server has a connection ready only after the TLS handshake.
		server.on(server instanceof TlsServer ? "secureConnection" : "connection", (socket: Socket) => this.#add(socket));
		// node:http would send this response by itself, but a connection must see all of its requests.
		server.on("checkExpectation", (request, response) =>
			this.admit(request, response, () => response.writeHead(417, ["Content-Length", "0"]).end()),
		);
		server.on("clientError", (error, socket) => {
			const connection = this.#bySocket.get(socket);
			if (connection === undefined) socket.destroy();
			else connection.fail(error);
		});
	}

	/** See `Connection.admit`. */
	admit(request: IncomingMessage, response: ServerResponse, handle: () => void): void {
		const connection = this.#bySocket.get(request.socket);
		if (connection === undefined) response.destroy();
		else connection.admit(request, response, handle);
	}

	/** Closes the connections that have never sent anything, which node:http does not count as idle. */
	closeUnused(): void {
		for (const socket of this.#bySocket.keys()) if ((socket as Socket).bytesRead === 0) socket.destroy();
	}

	#add(socket: Socket): void {
		if (wasReset(socket)) {
			socket.destroy();
			return;
		}

		// An HTTPS server does not allow this by itself. It is set after the handshake, which a client may also abandon.
		socket.allowHalfOpen = true;
		this.#bySocket.set(socket, new Connection(socket, this.#deps));
		socket.on("close", () => this.#bySocket.delete(socket));
	}
}

/**
 * Returns whether the client has already reset its TCP connection. Such a connection must be dropped: its request could
 * still be read, but without a remote address it would look like one from a Unix socket, and so bypass
 * `allow_write_http_from`. Reading the address also makes Node cache it, so a later reset is harmless.
 */
function wasReset(socket: Socket): boolean {
	return socket.remoteAddress === undefined && socket.localAddress !== undefined;
}
