import { once } from "node:events";
import { get } from "node:http";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, it } from "vitest";
import { markAsNewConnection } from "./new-connection.ts";

it("lets a request use a connection on which the server has already sent bytes", async ({ onTestFinished }) => {
	const server = createServer().listen(0, "127.0.0.1");
	await once(server, "listening");
	const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
	const [[peer]] = await Promise.all([once(server, "connection"), once(socket, "connect")]);
	onTestFinished(() => {
		for (const each of [socket, peer]) each.destroy();
		server.close();
	});

	// On loopback, the bytes arrive during the call, so they are unread when the request starts.
	peer.write("HTTP/1.1 204 No Content\r\n\r\n");
	markAsNewConnection(socket);
	const [response] = await once(get({ createConnection: () => socket }), "response");

	expect(response.statusCode).toBe(204);
});
