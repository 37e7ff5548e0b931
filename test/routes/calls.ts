import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { connect, createServer as createH2cServer, createSecureServer } from "node:http2";
import type { Socket } from "node:net";
import { onTestFinished } from "vitest";
import { freePort } from "../agent/support.ts";
import type { TestBalancer } from "./support.ts";

/** The values of ROUTE_PROTOCOL. */
export const protocols = ["http", "https", "h2c"] as const;

/** Returns an application that accepts connections between `listen` and `close`, and records the names of its calls. */
export async function createCallServer(protocol: string, host: string, pair?: { cert: string; key: string }) {
	const calls: string[] = [];
	const respond = ({ headers }: Pick<IncomingMessage, "headers">, response: Pick<ServerResponse, "end"> | object) => {
		if (headers["x-call"] !== undefined) calls.push(String(headers["x-call"]));
		(response as ServerResponse).end("ok");
	};

	const secure = () => createSecureServer({ ...pair, allowHTTP1: true }, respond);
	const server =
		protocol === "https" ? secure() : protocol === "h2c" ? createH2cServer(respond) : createServer(respond);
	const sockets = new Set<Socket>();
	server.on("connection", (socket: Socket) => sockets.add(socket));

	const close = async () => {
		server.close();
		for (const socket of sockets) socket.destroy();
	};
	onTestFinished(close);

	const Port = await freePort(host);
	return { Address: host, Port, calls, close, listen: () => once(server.listen(Port, host), "listening") };
}

/** Sends a call the way gRPC does, and returns its HTTP status. A stream stays open until the response begins. */
export async function call(balancer: TestBalancer, url: string, name: string, { staysOpen = false } = {}) {
	const session = connect(`http://${balancer.host}:${balancer.httpPort}`);
	try {
		const headers = { ":method": "POST", ":authority": new URL(url).host, "content-type": "application/grpc" };
		const stream = session.request({ ...headers, "x-call": name });
		if (staysOpen) stream.write(name);
		else stream.end(name);

		const [response] = await once(stream, "response");
		return response[":status"];
	} finally {
		session.destroy();
	}
}
