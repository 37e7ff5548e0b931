import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type Server } from "node:http";

/** A request that an instance has read. */
export interface Arrival {
	readonly method: string;
	readonly path: string;
	readonly body: string;
	readonly headers: IncomingHttpHeaders;
	readonly port: number;
}

/**
 * Starts an instance at each address and port. At `/crash`, it closes the connection after it has read the request. At
 * `/closing`, it closes a connection that was used before, as if its idle time had ended just then.
 */
export async function startInstances(addresses: readonly string[], ports: readonly number[]) {
	const arrivals: Arrival[] = [];
	const used = new WeakSet<object>();

	async function start(address: string, port: number): Promise<Server> {
		const server = createServer({ keepAliveTimeout: 120_000 }, (request, response) => {
			const { method = "", url: path = "", headers, socket } = request;
			if (path === "/closing" && used.has(socket)) return void socket.destroy();
			used.add(socket);

			let body = "";
			request.setEncoding("utf8").on("data", (text: string) => {
				body += text;
			});
			request.on("end", () => {
				if (headers["user-agent"] !== "disco-probe") arrivals.push({ method, path, body, headers, port });
				if (path === "/crash") socket.destroy();
				else response.end("ok");
			});
		});
		await once(server.listen(port, address), "listening");
		return server;
	}

	const servers = await Promise.all(addresses.flatMap((address) => ports.map((port) => start(address, port))));
	return {
		/** Returns the requests since the last call. */
		takeArrivals: (): readonly Arrival[] => arrivals.splice(0),
		close() {
			for (const server of servers) server.close().closeAllConnections();
		},
	};
}
