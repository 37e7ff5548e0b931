import type { Server, Socket } from "node:net";

/**
 * Closes the connections of clients that `isAllowed` rejects, before anything is read. It wraps the server's existing
 * connection listeners, so call it after all of them have been added.
 */
export function admitClients(server: Server, isAllowed: (address: string) => boolean): void {
	const listeners = server.listeners("connection") as ((this: Server, socket: Socket) => void)[];
	server.removeAllListeners("connection");

	server.on("connection", (socket: Socket) => {
		if (!isAllowed(socket.remoteAddress ?? "")) socket.destroy();
		else for (const listener of listeners) listener.call(server, socket);
	});
}
