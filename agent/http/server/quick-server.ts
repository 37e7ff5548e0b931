import type { Server } from "node:http";
import type { Socket } from "node:net";
import { Server as TlsServer } from "node:tls";
import type { Clock } from "../../../lib/env/index.ts";
import type { QuickDependencies } from "../quick/quick-connection.ts";
import { createQuickConnections, type QuickConnections, type QuickLimits } from "../quick/quick-connections.ts";

/**
 * Puts quick connections in front of a node:http server. The server still listens, counts connections and closes as
 * usual, but it receives a connection only once that connection has a request that `tryHandle` declines.
 */
export function attachQuickConnections(
	server: Server,
	{
		tryHandle,
		tryReplay,
		queue,
		onHandOver,
	}: Pick<QuickDependencies, "tryHandle" | "tryReplay" | "queue"> & {
		/**
		 * Called just before a connection is handed over to node:http. Its current request has already waited in the queue.
		 */
		readonly onHandOver?: (socket: Socket) => void;
	},
	{ clock, limits }: { readonly clock: Clock; readonly limits: QuickLimits },
): QuickConnections {
	// Remove node:http's listeners for new connections, and call them later on handover. An HTTPS server has a connection
	// ready only after the TLS handshake.
	const isSecure = server instanceof TlsServer;
	const readyEvent = isSecure ? "secureConnection" : "connection";
	const httpListeners = server.listeners(readyEvent) as ((this: Server, socket: Socket) => void)[];
	server.removeAllListeners(readyEvent);

	const connections = createQuickConnections(
		{
			tryHandle,
			tryReplay,
			queue,
			handOver(_connection, socket) {
				onHandOver?.(socket);
				for (const accept of httpListeners) accept.call(server, socket);
				socket.resume();
			},
		},
		{ clock, limits },
	);

	server.on(readyEvent, (socket: Socket) => {
		// An HTTPS server does not allow this by itself. It is set after the handshake, which a client may also abandon.
		socket.allowHalfOpen = true;
		if (wasReset(socket)) socket.destroy();
		else connections.add(socket);
	});
	return connections;
}

/**
 * Returns whether the client has already reset its TCP connection. Such a connection must be dropped: its request could
 * still be read, but without a remote address it would look like one from a Unix socket, and so bypass
 * `allow_write_http_from`. Reading the address also makes Node cache it, so a later reset is harmless.
 */
function wasReset(socket: Socket): boolean {
	return socket.remoteAddress === undefined && socket.localAddress !== undefined;
}
