import type { Server, Socket } from "node:net";

/** Consul's response, byte for byte. */
const refusal = [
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
	const accept = server.listeners("connection") as ((this: Server, socket: Socket) => void)[];
	const open = new Map<string, number>();

	server.removeAllListeners("connection");
	server.on("connection", (socket: Socket) => {
		const { remoteAddress: client } = socket;
		if (client !== undefined) {
			const count = (open.get(client) ?? 0) + 1;
			if (count > max) {
				refuse(socket, options.isTls);
				return;
			}

			open.set(client, count);
			socket.once("close", () => {
				const left = (open.get(client) ?? 1) - 1;
				if (left === 0) open.delete(client);
				else open.set(client, left);
			});
		}

		for (const listener of accept) listener.call(server, socket);
	});
}

/** Closes a connection without reading from it, so that a client that never reads the response cannot keep it open. */
function refuse(socket: Socket, isTls: boolean): void {
	socket.on("error", () => socket.destroy());
	if (isTls) socket.destroy();
	else {
		socket.end(refusal, "latin1");
		socket.destroySoon();
	}
}
