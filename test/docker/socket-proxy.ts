import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";

/** A proxy for the test's Docker engine that allows only what the registrator needs to read. */
export interface SocketProxy {
	/** The value for `DOCKER_HOST`. */
	readonly address: string;
	/** The requests that the proxy has rejected. */
	readonly refused: readonly string[];
	/** Closes all connections, and accepts no new ones until `open` is called. */
	close(): void;
	open(): Promise<void>;
}

export async function startSocketProxy(): Promise<SocketProxy> {
	const refused: string[] = [];
	const server = createServer(({ method, url = "" }, response) => {
		if (method !== "GET" || !/^\/(_ping|events|containers\/(\w+\/)?json)/.test(url)) {
			refused.push(`${method} ${url}`);
			response.writeHead(403).end();
			return;
		}
		const socketPath = process.env["DOCKER_HOST"]?.replace("unix://", "");
		const forwarded = request({ socketPath, path: url }, (reply) => {
			response.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders();
			reply.pipe(response);
		});
		forwarded.on("error", () => response.destroy()).end();
		response.on("close", () => forwarded.destroy());
	});

	await once(server.listen(0, "127.0.0.1"), "listening");
	const { port } = server.address() as AddressInfo;
	return {
		address: `tcp://127.0.0.1:${port}`,
		refused,
		close: () => server.close().closeAllConnections(),
		open: async () => void (await once(server.listen(port, "127.0.0.1"), "listening")),
	};
}
