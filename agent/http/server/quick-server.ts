import type { Server } from "node:http";
import type { Socket } from "node:net";
import { Server as TlsServer } from "node:tls";
import type { Clock } from "../../../lib/env/index.ts";
import type { QuickDependencies } from "../quick/quick-connection.ts";
import { createQuickConnections, type QuickConnections, type QuickLimits } from "../quick/quick-connections.ts";

/**
 * Puts quick connections in front of a node:http server. The server still listens, counts connections and closes as
 * usual, but a connection is handed to it only at the first request that is not quick. `take` handles a request or
 * returns false, and `repeat` replays the response if it is cached.
 */
export function attachQuickConnections(
	server: Server,
	{
		take,
		repeat,
		queue,
		onGeneral,
	}: Pick<QuickDependencies, "take" | "repeat" | "queue"> & {
		/** Called before node:http receives a connection whose request has already had its turn in the queue. */
		readonly onGeneral?: (socket: Socket) => void;
	},
	{ clock, limits }: { readonly clock: Clock; readonly limits: QuickLimits },
): QuickConnections {
	// An HTTPS server passes a connection to node:http after the TLS handshake.
	const isSecure = server instanceof TlsServer;
	const readyEvent = isSecure ? "secureConnection" : "connection";
	const httpListeners = server.listeners(readyEvent) as ((this: Server, socket: Socket) => void)[];
	server.removeAllListeners(readyEvent);

	const connections = createQuickConnections(
		{
			take,
			repeat,
			queue,
			handOver(_connection, socket) {
				onGeneral?.(socket);
				for (const accept of httpListeners) accept.call(server, socket);
				socket.resume();
			},
		},
		{ clock, limits },
	);

	server.on(readyEvent, (socket: Socket) => {
		if (wasReset(socket)) socket.destroy();
		else connections.add(socket);
	});
	return connections;
}

/**
 * Returns whether the client has already reset its TCP connection. The request could still be read, but without a
 * remote address it would look like a request from a Unix socket, which `allow_write_http_from` allows. For all other
 * connections, this call makes Node cache the address.
 */
function wasReset(socket: Socket): boolean {
	return socket.remoteAddress === undefined && socket.localAddress !== undefined;
}
