import type { RuntimeConfig } from "../../../agent/config/index.ts";
import type { Identity } from "../../../agent/enrollment/identity/index.ts";
import { isPublicAddress } from "../../../lib/net/machine-addresses.ts";
import type { CommandIo } from "../../command.ts";

/** The port of the mTLS link, on which balancers forward requests to each other. */
const linkPortDefault = 8303;

interface Machine {
	readonly advertiseAddress: string;
	readonly ports: Pick<RuntimeConfig["ports"], "server" | "serfLan">;
	readonly identity?: Pick<Identity, "kind" | "routesKey"> | undefined;
}

/** Returns a note about which firewall ports to open. It is empty unless this machine advertises a public address. */
export function portsNote({ advertiseAddress, ports, identity }: Machine, env: CommandIo["env"] = {}): string {
	if (identity === undefined || !isPublicAddress(advertiseAddress)) return "";

	// DISCO_LINK_PORT=0 disables the mTLS link, and only a machine with the routes key runs a balancer that uses it.
	const linkPort = Number(env["DISCO_LINK_PORT"] || linkPortDefault);
	const usesLink = identity.routesKey !== undefined && linkPort !== 0;
	const isServer = identity.kind === "server";
	const tcpPorts = [...(isServer ? [ports.server] : []), ports.serfLan, ...(usesLink ? [linkPort] : [])];

	return `This machine uses its public address ${advertiseAddress}. Open TCP ${tcpPorts.join(", ")} and UDP ${ports.serfLan} for each of the other machines:
  ufw allow proto tcp from OTHER_MACHINE to any port ${tcpPorts.join(",")}
  ufw allow proto udp from OTHER_MACHINE to any port ${ports.serfLan}
`;
}

/** Returns a warning if the agent was just admitted as the second server, and otherwise an empty string. */
export function secondServerNote({ kind, servers }: Pick<Identity, "kind" | "servers">): string {
	// `servers` lists the servers that the cluster had before this agent joined.
	if (kind !== "server" || servers.length !== 1) return "";
	return `This is the cluster's second server. A cluster with two servers cannot tolerate a failure: while either server is down, the cluster accepts no changes. Add a third server.
If you have only two machines, join this machine as a client instead, so that the cluster keeps working without it. To get a client token, run: disco cluster token create client
`;
}
