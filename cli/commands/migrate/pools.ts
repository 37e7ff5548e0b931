import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Move } from "./move.ts";
import { hostOf, type Side } from "./side.ts";

const alive = 1;

/** Returns the names of agents that use the old and the new servers. Until the new ones have the state of the old ones, there must be none. */
export function sharedAgents(from: Pick<Side, "members">, to: Pick<Side, "members">): readonly string[] {
	const known = new Set(to.members.map((name) => name.toLowerCase()));
	return from.members.filter((name) => known.has(name.toLowerCase()));
}

/** Fails if an agent has found the new servers since the checks. Its writes would be replaced by the state of the old servers. */
export async function assertSeparate({ from }: Pick<Move, "from">, client: Client): Promise<void> {
	const members = await client.agent.members();
	const shared = sharedAgents(from, {
		members: members.filter(({ Status }) => Status === alive).map(({ Name }) => Name),
	});
	if (shared.length > 0)
		throw new DiscoError("AGENTS_USE_BOTH", `these agents already know the new servers: ${shared.join(", ")}`);
}

/**
 * Makes the pool treat the stopped servers as members that have left. The other agents would otherwise try to reach them for three days, and find
 * them as soon as they are started again for the way back. The old leader knows the servers that were stopped first; the new servers may not.
 */
export async function forgetOldServers({ from, fromClient, print }: Move): Promise<void> {
	for (const { Node, Address } of from.servers) {
		if (Node === from.node) continue;
		await fromClient.agent.forceLeave(Node).catch(() => {
			print(
				`${Node} (${hostOf(Address)}) could not be removed from the members; do it with disco force-leave ${Node}\n`,
			);
		});
	}
}

/** Makes the pool treat the old leader as a member that has left. */
export async function forgetOldLeader({ from, movedClient, print }: Move): Promise<void> {
	const members = await movedClient.agent.members();
	if (!members.some(({ Name }) => Name === from.node)) return;
	await movedClient.agent.forceLeave(from.node).catch(() => {
		print(`${from.node} could not be removed from the members; do it with disco force-leave ${from.node}\n`);
	});
}

/**
 * Reports agents that did not join as failed. The state for Consul's servers does not have their health, so they would count as healthy for ever;
 * with it, Consul removes them after a minute.
 */
export async function reportMissing({ from, to, movedClient }: Move, names: readonly string[]): Promise<void> {
	if (!to.isConsul || from.isConsul) return;
	const addresses = new Map(from.clients.map(({ Name, Addr }) => [Name, Addr]));
	for (const Node of names) {
		const Check = { Node, CheckID: "serfHealth", Name: "Serf Health Status", Status: "critical" as const };
		await movedClient.catalog.register({ Node, Address: addresses.get(Node) ?? "", SkipNodeUpdate: true, Check });
	}
}
