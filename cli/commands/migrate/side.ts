import { type Client, isHttpStatus } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { type AgentMember, type Keyring, memberStatus, type RaftServer } from "../../../protocol/api/index.ts";

const keyringAttemptsMax = 5;
const keyringPauseMs = 1_000;

/** One side of a migration: the old servers or the new ones. */
export interface Side {
	/** The address that the user specified. */
	readonly address: string;
	readonly isConsul: boolean;
	readonly version: string;
	readonly datacenter: string;
	/** The name of the agent that responded at `address`. */
	readonly node: string;
	/** Whether that agent is the leader. */
	readonly isLeader: boolean;
	/** Whether the servers leave the cluster when they are stopped with SIGTERM. */
	readonly leavesWhenStopped: boolean;
	readonly hasAcls: boolean;
	readonly usesTls: boolean;
	/** Whether the servers keep their log in etcd. If so, a single server can still write on its own. */
	readonly isOnEtcd: boolean;
	/** Whether the agent is a single server without an address, which neither joins nor accepts other agents. */
	readonly refusesAgents: boolean;
	/**
	 * The voting servers. Non-voters are excluded, because a Consul leader also lists any disco servers in its gossip
	 * pool as non-voters.
	 */
	readonly servers: readonly RaftServer[];
	/** The leader's RPC address according to the agent, or an empty string. */
	readonly leaderAddress: string;
	/** Names of all agents that are alive. */
	readonly members: readonly string[];
	/** Agents that are alive and not servers. */
	readonly clients: readonly AgentMember[];
	/** The `retry_join` addresses of the servers. */
	readonly joinAddresses: readonly string[];
	/** Servers of other datacenters that are alive. */
	readonly remoteServers: readonly AgentMember[];
	/** Whether there are any keys, or any services other than `consul`. */
	readonly hasData: boolean;
	/** The key with which the pool encrypts gossip; undefined without encryption. */
	readonly gossipKey: string | undefined;
	/** Whether the agents that responded to the keyring query all use the same primary key. */
	readonly hasOneKey: boolean;
}

/** Reads everything that the pre-migration checks need to know about one side. Fails if any request fails. */
export async function readSide(client: Client, address: string): Promise<Side> {
	const stale = { consistency: "stale" } as const;
	const [self, members, wanMembers, raft, leaderAddress, keyNames, services] = await Promise.all([
		client.agent.self(),
		client.agent.members(),
		client.agent.members({ wan: true }),
		client.operator.raftConfiguration({ stale: true }),
		client.status.leader(),
		client.kv.keys("", { separator: "/", ...stale }),
		client.catalog.services(stale),
	]);

	// Read the keyrings only if gossip is encrypted, because Consul otherwise responds with an error.
	const isEncrypted = self.Stats?.["serf_lan"]?.["encrypted"] === "true";
	const rings = isEncrypted ? await readKeyrings(client) : [];

	const servers = raft.Servers.filter(({ Voter }) => Voter);
	const serverNames = new Set(servers.map(({ Node }) => Node));
	const serverMembers = members.filter(({ Name }) => serverNames.has(Name));
	const primaryKeys = Object.keys(rings.find(({ WAN }) => !WAN)?.PrimaryKeys ?? {});

	return {
		address,
		isConsul: !self.Config.Revision.startsWith("disco-"),
		version: self.Config.Version,
		datacenter: self.Config.Datacenter,
		node: self.Config.NodeName,
		isLeader: self.Stats?.["consul"]?.["leader"] === "true",
		leavesWhenStopped: self.DebugConfig?.["LeaveOnTerm"] === true,
		hasAcls: self.Stats?.["consul"]?.["acl"] === "enabled" || self.DebugConfig?.["ACLsEnabled"] === true,
		// Read the tag from the servers' member entries, because only servers have it, and the agent that responded may be
		// a client.
		usesTls: serverMembers.some(({ Tags }) => Tags["use_tls"] === "1"),
		isOnEtcd: serverMembers.some(({ Tags }) => Tags["disco_engine"] === "etcd"),
		refusesAgents: self.Stats?.["serf_lan"]?.["refuses_agents"] === "true",
		servers,
		leaderAddress: leaderAddress ?? "",
		joinAddresses: serverMembers.map(gossipAddress),
		remoteServers: wanMembers.filter(
			({ Tags, Status }) => Tags["dc"] !== self.Config.Datacenter && Status === memberStatus.alive,
		),
		hasData: keyNames.value.length > 0 || Object.keys(services.value).some((name) => name !== "consul"),
		members: members.filter(({ Status }) => Status === memberStatus.alive).map(({ Name }) => Name),
		clients: members.filter(({ Tags, Status }) => Tags["role"] !== "consul" && Status === memberStatus.alive),
		gossipKey: primaryKeys[0],
		hasOneKey: primaryKeys.length <= 1,
	};
}

/**
 * Makes the queried agent exchange member lists with the servers, so that it knows every agent. Otherwise it might not
 * know the agents that joined in the last 30 seconds, and the migration would not connect those to the new servers.
 */
export async function syncMembers(client: Client): Promise<void> {
	const members = await client.agent.members();
	const servers = members.filter(({ Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.alive);
	// Ignore failures, because the pre-migration checks will detect a server that does not respond.
	await Promise.all(servers.map((server) => client.agent.join(gossipAddress(server)).catch(() => undefined)));
}

/** Reads the keyrings. Retries if some members do not respond, which happens in the first seconds after a start. */
async function readKeyrings(client: Client): Promise<readonly Keyring[]> {
	for (let attempt = 1; ; attempt++) {
		try {
			return await client.operator.keyrings({ localOnly: true });
		} catch (error) {
			if (!isHttpStatus(error, 500) || attempt === keyringAttemptsMax) throw error;
			await pause(keyringPauseMs, nodeClock);
		}
	}
}

/** Returns the product name that messages use for a group of servers. */
export function productName({ isConsul, version }: Side): string {
	return isConsul ? `Consul ${version}` : "disco";
}

/** Returns a member's gossip address, in the form that `retry_join` and `disco join` accept. */
export function gossipAddress({ Addr, Port }: AgentMember): string {
	const host = Addr.includes(":") ? `[${Addr}]` : Addr;
	return `${host}:${Port}`;
}

export function parsePort(address: string): number {
	return Number(address.slice(address.lastIndexOf(":") + 1));
}

/** Returns the host of `host:port` or `[host]:port`. */
export function parseHost(address: string): string {
	return address.slice(0, address.lastIndexOf(":")).replaceAll(/[[\]]/g, "");
}
