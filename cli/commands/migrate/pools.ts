import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { memberStatus } from "../../../protocol/api/index.ts";
import type { Migration } from "./migration.ts";
import { parseHost, type Side } from "./side.ts";

/**
 * Returns the names of agents that are in the gossip pools of both the old and the new servers. No such agent may exist
 * until the state has been copied.
 */
export function findSharedAgents(from: Pick<Side, "members">, to: Pick<Side, "members">): readonly string[] {
	const newPoolNames = new Set(to.members.map((name) => name.toLowerCase()));
	return from.members.filter((name) => newPoolNames.has(name.toLowerCase()));
}

/**
 * Fails if an agent has joined the new servers since the initial checks, because restoring the old servers' state would
 * overwrite that agent's writes.
 */
export async function assertPoolsSeparate({ from }: Pick<Migration, "from">, client: Client): Promise<void> {
	const members = await client.agent.members();
	const shared = findSharedAgents(from, {
		members: members.filter(({ Status }) => Status === memberStatus.alive).map(({ Name }) => Name),
	});
	if (shared.length > 0)
		throw new DiscoError("AGENTS_USE_BOTH", `these agents already know the new servers: ${shared.join(", ")}`);
}

/**
 * Marks the stopped servers as having left the gossip pool. The other agents would otherwise try to reach them for
 * three days, and would find them as soon as they are restarted for a rollback. The request goes to the old leader,
 * because the new servers may not know the servers that were stopped first.
 */
export async function forgetOldServers({ from, fromClient, print }: Migration): Promise<void> {
	for (const { Node, Address } of from.servers) {
		if (Node === from.node) continue;
		await fromClient.agent.forceLeave(Node).catch(() => {
			print(`Failed to remove ${Node} (${parseHost(Address)}) from the member list; run: disco force-leave ${Node}\n`);
		});
	}
}

/** Marks the old leader as having left the gossip pool. */
export async function forgetOldLeader({ from, movedClient, print }: Migration): Promise<void> {
	const members = await movedClient.agent.members();
	if (!members.some(({ Name }) => Name === from.node)) return;
	await movedClient.agent.forceLeave(from.node).catch(() => {
		print(`Failed to remove ${from.node} from the member list; run: disco force-leave ${from.node}\n`);
	});
}

/**
 * Marks the agents that did not join the new servers as failed, when migrating from disco to Consul. The snapshot for
 * Consul's servers does not include agent health, so these agents would otherwise count as healthy forever. Once they
 * are marked, Consul removes them after a minute.
 */
export async function markMissingAgentsFailed(
	{ from, to, movedClient }: Migration,
	names: readonly string[],
): Promise<void> {
	if (!to.isConsul || from.isConsul) return;

	const addresses = new Map(from.clients.map(({ Name, Addr }) => [Name, Addr]));
	for (const Node of names) {
		const Check = { Node, CheckID: "serfHealth", Name: "Serf Health Status", Status: "critical" as const };
		await movedClient.catalog.register({ Node, Address: addresses.get(Node) ?? "", SkipNodeUpdate: true, Check });
	}
}
