import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { errorCode } from "../errors.ts";

/** Opens a port briefly. Returns the error code if that fails. */
export async function listeningFailure(host: string, port: number, isUdp = false): Promise<string | undefined> {
	const server = isUdp
		? createSocket(host.includes(":") ? { type: "udp6", ipv6Only: true } : { type: "udp4" }).bind(port, host)
		: createServer((socket) => socket.destroy()).listen({ host, port, ipv6Only: true });
	const failure = await once(server, "listening").then(() => undefined, errorCode);
	server.close();
	return failure;
}
