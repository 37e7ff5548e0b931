import type { Client } from "../../client/index.ts";
import { fallbackOnFailure } from "../../lib/async/fallback-on-failure.ts";
import type { AgentMember, AutopilotState, LostServer } from "../../protocol/api/index.ts";
import { buildServerFacts } from "../agent-facts.ts";
import type { ServerFact } from "../facts.ts";

/**
 * Reads the Raft servers. Without a leader, it makes a stale read, so that the queried server responds from its own
 * log. That list shows whether the quorum was lost. Fails if no server can be queried.
 */
export async function readServers(
	client: Client,
	members: readonly AgentMember[],
	{ hasLeader, timeoutMs }: { readonly hasLeader: boolean; readonly timeoutMs: number },
): Promise<readonly ServerFact[]> {
	const options = { timeoutMs, ...(hasLeader ? {} : { stale: true }) };
	const configuration = await client.operator.raftConfiguration(options);
	const health = hasLeader
		? await client.operator.autopilotHealth(options).catch(fallbackOnFailure(undefined))
		: undefined;
	return buildServerFacts(configuration.Servers, health?.Servers ?? [], members);
}

/**
 * Reads the failed servers that Autopilot has removed from the Raft configuration. Consul does not track them, so the
 * list is then empty.
 */
export async function readLostServers(
	client: Client,
	limit: { readonly timeoutMs: number },
): Promise<readonly LostServer[]> {
	const { body } = await client.call({ path: "/v1/operator/autopilot/state", query: { lost: true }, ...limit });
	return (JSON.parse(body.toString("utf8")) as AutopilotState).LostServers ?? [];
}

/** Shows whether the members of a gossip pool have the same encryption keys. */
export interface KeyringFact {
	readonly pool: string;
	readonly memberCount: number;
	/** For each key, the number of members that have installed it. The keys themselves are secret and are not stored. */
	readonly installed: readonly number[];
	/** For each primary key, the number of members that use it. */
	readonly primary: readonly number[];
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
