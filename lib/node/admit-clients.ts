import type { Server, Socket } from "node:net";

/**
 * Closes the connections of clients that `admits` rejects, before anything is read. Call it after all other connection
 * listeners have been added.
 */
export function admitClients(server: Server, admits: (address: string) => boolean): void {
	const listeners = server.listeners("connection") as ((this: Server, socket: Socket) => void)[];
	server.removeAllListeners("connection");

	server.on("connection", (socket: Socket) => {
		if (!admits(socket.remoteAddress ?? "")) socket.destroy();
		else for (const listener of listeners) listener.call(server, socket);
	});
}
