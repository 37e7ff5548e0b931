import { hostPort } from "../../../lib/net/ip-address.ts";
import { withoutOtherIncarnations } from "../../enrollment/identity/index.ts";
import type { AgentMemberRecord } from "../../local/index.ts";

/** A server as a member of the gossip pool. */
export interface ServerMember {
	/** ID of the node, which is also the server's ID in Raft. */
	readonly id: string;
	readonly name: string;
	/** `host:port` of its server port. */
	readonly address: string;
	readonly status: AgentMemberRecord["status"];
	/**
	 * Its `bootstrap_expect`: the number of servers that it waits for before the first election, or 0 if it does not
	 * wait.
	 */
	readonly expect: number;
	/** Whether it was started with `-bootstrap` and therefore started a cluster on its own. */
	readonly bootstrap: boolean;
	readonly voter: boolean;
	/**
	 * The Consul version in its `build` tag, for example `1.14.4`. A disco server reports the version that it is
	 * compatible with.
	 */
	readonly version: string;
	/**
	 * What stores its log: disco's own Raft, etcd, or Consul's Raft if it is a Consul server. Servers with different
	 * engines do not share their state.
	 */
	readonly engine: "raft" | "etcd" | "consul";
	/** The newest data format that it supports; 0 for Consul and for a development agent. */
	readonly dataFormat: number;
}

/** A server of any datacenter. */
export interface DatacenterServer extends ServerMember {
	readonly datacenter: string;
}

/**
 * Parses a member's tags as those of a server. Returns undefined if the member is not a server or its tags are invalid;
 * Consul also ignores such servers.
 */
export function parseServerMember(
	member: Pick<AgentMemberRecord, "tags" | "name" | "address" | "status">,
): DatacenterServer | undefined {
	const { tags, name, address, status } = member;
	const datacenter = tags["dc"] ?? "";
	if (tags["role"] !== "consul" || datacenter === "") return undefined;

	const port = parseInteger(tags["port"]);
	const expect = parseInteger(tags["expect"] ?? "0");
	const version = /^\d+\.\d+\.\d+/.exec(tags["build"] ?? "")?.[0];
	const id = tags["id"] ?? "";
	const isDisco = tags["build"]?.endsWith(":disco") === true;
	if (port === undefined || expect === undefined || version === undefined || id === "") return undefined;
	if (parseInteger(tags["vsn"]) === undefined) return undefined;

	const discoEngine = tags["disco_engine"] === "etcd" ? "etcd" : "raft";
	return {
		id,
		name,
		address: hostPort(address, port),
		status,
		expect,
		bootstrap: tags["bootstrap"] !== undefined,
		voter: tags["nonvoter"] === undefined && tags["read_replica"] === undefined,
		version,
		engine: isDisco ? discoEngine : "consul",
		dataFormat: parseInteger(tags["disco_data"]) ?? 0,
		datacenter,
	};
}

function parseInteger(text: string | undefined): number | undefined {
	return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}

/** Works like `serversInAllDatacenters`, but for a single datacenter. */
export function serversInDatacenter(members: readonly AgentMemberRecord[], datacenter: string): DatacenterServer[] {
	return serversInAllDatacenters(members).filter((server) => server.datacenter === datacenter);
}

/**
 * Returns the servers of all datacenters, except those that belong to another incarnation of their cluster (each
 * restore starts a new incarnation). The first member must be this agent.
 */
export function serversInAllDatacenters(members: readonly AgentMemberRecord[]): DatacenterServer[] {
	return withoutOtherIncarnations(members)
		.map(parseServerMember)
		.filter((server) => server !== undefined);
}

/** Returns the addresses of the servers that are alive, except the one named `selfName`. */
export function aliveServers(servers: readonly ServerMember[], selfName: string): string[] {
	return servers.filter(({ status, name }) => status === "alive" && name !== selfName).map(({ address }) => address);
}
