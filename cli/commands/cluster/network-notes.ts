import type { RuntimeConfig } from "../../../agent/config/index.ts";
import type { Identity } from "../../../agent/security/identity/index.ts";
import { isPublicAddress } from "../../../lib/net/machine-addresses.ts";
import type { CommandIo } from "../../command.ts";

/** The port of the mTLS link, on which balancers forward requests to each other. */
const linkPortDefault = 8303;

interface Machine {
	readonly advertiseAddress: string;
	readonly ports: Pick<RuntimeConfig["ports"], "server" | "serfLan">;
	readonly identity?: Pick<Identity, "kind" | "routesKey"> | undefined;
}

/** Returns a note about which ports to open. It is empty unless the other machines reach this one over the internet. */
export function portsNote({ advertiseAddress, ports, identity }: Machine, env: CommandIo["env"] = {}): string {
	if (identity === undefined || !isPublicAddress(advertiseAddress)) return "";

	const linkPort = Number(env["DISCO_LINK_PORT"] || linkPortDefault);
	const tcp = [
		...(identity.kind === "server" ? [ports.server] : []),
		ports.serfLan,
		...(identity.routesKey === undefined || linkPort === 0 ? [] : [linkPort]),
	];
	return `This machine uses its public address ${advertiseAddress}. Open TCP ${tcp.join(", ")} and UDP ${ports.serfLan} for each of the other machines:
  ufw allow proto tcp from OTHER_MACHINE to any port ${tcp.join(",")}
  ufw allow proto udp from OTHER_MACHINE to any port ${ports.serfLan}
`;
}

/** Returns a warning if the agent was just admitted as the second server, and otherwise an empty string. */
export function secondServerNote({ kind, servers }: Pick<Identity, "kind" | "servers">): string {
	if (kind !== "server" || servers.length !== 1) return "";
	return `The cluster had one server before this one. Two servers tolerate no failure: while either is down, the cluster accepts no changes. Make sure that a third one joins.
With only two machines, join this one as a client instead, so that its failure does no harm: disco cluster token create client
`;
}
