import { createSocket, Socket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer, Server } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { findPortConflict } from "../../status/client/port-conflict.ts";
import { hasListener } from "./listeners.ts";

// Without /proc, UDP ports are not found, and TCP ports are tried by connecting to them.
const itOnLinux = it.runIf(process.platform === "linux");

itOnLinux.each(["tcp", "udp"] as const)("finds a %s port only at the address that has it", async (protocol) => {
	const host = "127.0.0.1";
	const socket = protocol === "tcp" ? createServer().listen(0, host) : createSocket("udp4").bind(0, host);
	onTestFinished(() => void socket.close());
	await once(socket, "listening");
	const { port } = socket.address() as AddressInfo;
	// The kernel's table can skip a row while other programs close their sockets.
	await expect
		.poll(() => Promise.all([host, undefined, "192.0.2.1"].map((each) => hasListener(each, port, protocol))))
		.toEqual([true, true, false]);
});

itOnLinux("binds no port, so that an agent can start at the same time", async () => {
	const spies = [vi.spyOn(Server.prototype, "listen"), vi.spyOn(Socket.prototype, "bind")];
	onTestFinished(() => void vi.restoreAllMocks());
	await findPortConflict("http://127.0.0.1:8500");
	for (const spy of spies) expect(spy).not.toHaveBeenCalled();
});
