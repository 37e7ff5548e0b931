import type { Client } from "../../../client/index.ts";
import type { AgentMember, AutopilotState, LostServer } from "../../../lib/api/index.ts";
import { hostPort } from "../../../lib/ip-address.ts";
import { ifUnanswered } from "../unanswered.ts";
import type { KeyringFact, ServerFact } from "./facts.ts";

const alive = 1;
/** The name of a configured server that no member has, as in Consul. */
const unknownNode = "(unknown)";

/**
 * Reads the servers of the replicated log. Without a leader, the queried server answers from its own log, which shows whether a majority
 * was lost. Fails if no server can be queried.
 */
export async function readServers(
	client: Client,
	members: readonly AgentMember[],
	{ hasLeader, timeoutMs }: { readonly hasLeader: boolean; readonly timeoutMs: number },
): Promise<readonly ServerFact[]> {
	const options = { timeoutMs, ...(hasLeader ? {} : { stale: true }) };
	const configuration = await client.operator.raftConfiguration(options);
	const health = hasLeader ? await client.operator.autopilotHealth(options).catch(ifUnanswered(undefined)) : undefined;
	const judged = new Map((health?.Servers ?? []).map((server) => [server.ID, server]));
	const leaderIndex = Math.max(
		0,
		...[...judged.values()].filter(({ Leader }) => Leader).map(({ LastIndex }) => LastIndex),
	);
	const status = new Map(members.map((member) => [member.Tags["id"] ?? member.Name, member.Status]));
	const running = new Set(
		members.filter(({ Status }) => Status === alive).map(({ Addr, Tags }) => hostPort(Addr, Number(Tags["port"]))),
	);
	return configuration.Servers.map((server) => {
		const found = judged.get(server.ID);
		return {
			id: server.ID,
			name: server.Node === unknownNode ? "" : server.Node,
			address: server.Address,
			isVoter: server.Voter,
			isAlive: status.get(server.ID) === alive,
			isReplaced: status.get(server.ID) !== alive && running.has(server.Address),
			isHealthy: found?.Healthy,
			behindCount: found === undefined ? 0 : Math.max(0, leaderIndex - found.LastIndex),
		};
	});
}

/** Reads the failed servers that autopilot removed. Consul and older versions of disco list none. */
export async function readLostServers(
	client: Client,
	limit: { readonly timeoutMs: number },
): Promise<readonly LostServer[]> {
	const { body } = await client.call({ path: "/v1/operator/autopilot/state", query: { lost: true }, ...limit });
	return (JSON.parse(body.toString("utf8")) as AutopilotState).LostServers ?? [];
}

/** Returns whether the servers keep their log in etcd. They announce it in the gossip pool. */
export function isOnEtcd(members: readonly AgentMember[]): boolean {
	return members.some(({ Tags, Status }) => Status === alive && Tags["disco_engine"] === "etcd");
}

/** Reads how many members have each gossip key. Fails if the members cannot be queried. */
export async function gatherKeyrings(
	client: Client,
	limit: { readonly timeoutMs: number },
): Promise<readonly KeyringFact[]> {
	const rings = await client.operator.keyrings(limit);
	return rings.map(({ WAN, Datacenter, Keys, PrimaryKeys, NumNodes }) => ({
		pool: WAN ? "WAN" : Datacenter,
		memberCount: NumNodes,
		installed: Object.values(Keys ?? {}),
		primary: Object.values(PrimaryKeys ?? {}),
	}));
}
