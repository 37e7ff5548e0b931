import type { Server, Socket } from "node:net";

/** Consul's response, byte for byte. */
const tooManyConnectionsResponse = [
	"HTTP/1.1 429 Too Many Requests",
	"Content-Type: text/plain",
	"Content-Length: 81",
	"Connection: close",
	"",
	"Your IP is issuing too many concurrent connections, please rate limit your calls\n",
].join("\r\n");

/**
 * Limits each IP address to `max` concurrent connections. Additional connections receive a 429 and are closed (TLS
 * connections are just closed). Call this after all other `connection` listeners have been added. Unix sockets are not
 * counted.
 */
export function limitConnections(server: Server, max: number, options: { readonly isTls: boolean }): void {
	const listeners = server.listeners("connection") as ((this: Server, socket: Socket) => void)[];
	const openCounts = new Map<string, number>();

	// Wrap the existing listeners, so that they never see a rejected connection.
	server.removeAllListeners("connection");
	server.on("connection", (socket: Socket) => {
		const { remoteAddress: client } = socket;
		if (client !== undefined) {
			const count = (openCounts.get(client) ?? 0) + 1;
			if (count > max) {
				reject(socket, options.isTls);
				return;
			}

			openCounts.set(client, count);
			socket.once("close", () => {
				const remaining = (openCounts.get(client) ?? 1) - 1;
				if (remaining === 0) openCounts.delete(client);
				else openCounts.set(client, remaining);
			});
		}

		for (const listener of listeners) listener.call(server, socket);
	});
}

/** Closes a connection without reading from it, so that a client that never reads the response cannot keep it open. */
function reject(socket: Socket, isTls: boolean): void {
	socket.on("error", () => socket.destroy());
	if (isTls) socket.destroy();
	else {
		socket.end(tooManyConnectionsResponse, "latin1");
		socket.destroySoon();
	}
}
