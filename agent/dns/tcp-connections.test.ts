import { once } from "node:events";
import { type AddressInfo, connect, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createTcpService } from "./tcp.ts";

/** Resolves with whether the server answers on the connection, instead of closing it. */
function isServed(socket: Socket): Promise<boolean> {
	return new Promise((resolve) => {
		if (socket.destroyed) resolve(false);
		socket.once("data", () => resolve(true)).once("close", () => resolve(false));
		socket.write(Uint8Array.of(0, 1, 7));
	});
}

// Only Linux has a second loopback address by default.
it.runIf(process.platform === "linux")("lets one client use all connections only until another needs one", async () => {
	const { server, closeConnections } = createTcpService(async (packet) => packet, new FakeClock());
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => {
		closeConnections();
		server.close();
	});
	const { port } = server.address() as AddressInfo;
	const open = (localAddress: string) => connect({ host: "127.0.0.1", port, localAddress }).on("error", () => {});

	const forwarder: Socket[] = [];
	while (forwarder.length < 1024) {
		const socket = open("127.0.0.1");
		forwarder.push(socket);
		expect(await isServed(socket)).toBe(true);
	}
	expect(await isServed(open("127.0.0.1"))).toBe(false);

	const other = open("127.0.0.2");
	expect(await isServed(other)).toBe(true);
	expect(await Promise.all(forwarder.slice(0, 2).map(isServed))).toEqual([false, true]);

	expect(await isServed(open("127.0.0.1"))).toBe(false);
	expect(await isServed(other)).toBe(true);
});
