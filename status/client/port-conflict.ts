import { networkInterfaces } from "node:os";
import { isLoopbackHost } from "../../lib/net/loopback.ts";
import { hasListener } from "../../lib/node/listeners.ts";

const gossipPort = 8301;

/**
 * The default ports of an agent. The HTTP port is not listed, because it refused our connection and is therefore free.
 */
const agentPorts = [
	{ port: 8600, protocol: "udp", use: "DNS (ports.dns)" },
	{ port: 8600, protocol: "tcp", use: "DNS (ports.dns)" },
	{ port: gossipPort, protocol: "udp", use: "gossip (ports.serf_lan)" },
	{ port: 8300, protocol: "tcp", use: "the servers (ports.server)" },
] as const;

/**
 * Checks whether another program uses one of the agent's default ports, so that an agent cannot start at this address.
 * Returns a description of the conflict, or undefined if all ports are free or the address belongs to another machine.
 */
export async function findPortConflict(httpAddress: string): Promise<string | undefined> {
	const host = /^https?:\/\/(\[[^\]]+\]|[^:/]+)/.exec(httpAddress)?.[1]?.replace(/^\[(.*)\]$/, "$1");
	if (host === undefined || !isLocalAddress(host)) return undefined;
	const address = host === "localhost" ? "127.0.0.1" : host;

	// If the gossip port is in use, an agent is running or starting on this machine, with its HTTP API at another
	// address. The other ports then belong to that agent, so they are not a conflict.
	if (await hasListener(undefined, gossipPort, "tcp")) return undefined;

	for (const { port, protocol, use } of agentPorts) {
		if (await hasListener(address, port, protocol))
			return `no agent responds at ${httpAddress}, and another program is using ${protocol.toUpperCase()} port ${port}, which an agent needs for ${use}`;
	}
	return undefined;
}

function isLocalAddress(host: string): boolean {
	if (isLoopbackHost(host)) return true;
	return Object.values(networkInterfaces()).some((all) => (all ?? []).some(({ address }) => address === host));
}
