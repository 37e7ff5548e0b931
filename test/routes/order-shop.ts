import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { constants, createServer as createH2Server, type Http2ServerRequest } from "node:http2";
import type { AddressInfo, Socket } from "node:net";

/** A request as the shop received it. */
export interface Arrival {
	readonly method: string;
	readonly path: string;
	/** Whether its connection has carried an earlier request. */
	readonly isReused: boolean;
}

/**
 * Starts an application that records its visitors' requests. After reading one, it dies at `/die`, hangs at `/hang`,
 * resets the HTTP/2 stream at `/cancel`, asks for NTLM at `/challenge`, and otherwise returns 200.
 */
export async function startShop(host: string, protocol: "http" | "h2c" = "http") {
	const arrivals: Arrival[] = [];
	const sockets = new Map<unknown, Socket>();
	const usedPorts = new Set<unknown>();

	const handle = (request: IncomingMessage | Http2ServerRequest, response: Pick<ServerResponse, "writeHead">) => {
		const { method = "", url: path = "" } = request;
		const port = request.socket.remotePort;
		request.resume().on("end", () => {
			const isProbe = request.headers["user-agent"] === "disco-probe";
			if (!isProbe) arrivals.push({ method, path, isReused: usedPorts.has(port) });
			usedPorts.add(port);

			if (path === "/die") sockets.get(port)?.destroy();
			else if (path === "/cancel" && "stream" in request) request.stream.close(constants.NGHTTP2_CANCEL);
			else if (path === "/challenge") response.writeHead(401, { "www-authenticate": "NTLM abc" }).end();
			else if (path !== "/hang") response.writeHead(200).end("ok");
		});
	};

	const server = protocol === "http" ? createServer({ keepAliveTimeout: 120_000 }) : createH2Server();
	server.on("request", handle).on("connection", (socket: Socket) => {
		const port = socket.remotePort;
		sockets.set(port, socket);
		usedPorts.delete(port);
		socket.on("close", () => sockets.delete(port));
	});
	await once(server.listen(0, host), "listening");

	return {
		Address: host,
		Port: (server.address() as AddressInfo).port,
		server,
		arrivals,
		close() {
			server.close();
			for (const socket of sockets.values()) socket.destroy();
		},
	};
}
