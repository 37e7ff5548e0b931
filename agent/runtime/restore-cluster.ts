import { rm } from "node:fs/promises";
import { join } from "node:path";
import { asObject, parseObject } from "../../lib/json/json-object.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { nodeDisk, nodeRandom } from "../../lib/node/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { encodeSnapshot } from "../fsm/index.ts";
import { serfHealth } from "../gossip/pool/index.ts";
import { beginWithState } from "../raft/index.ts";
import type { SnapshotContent } from "../snapshot/index.ts";
import type { SnapshotRecord } from "../state/index.ts";

/**
 * Initializes the first server of a new cluster from a snapshot, before its first start. Anything left by an
 * interrupted attempt is replaced. With `keepsAgents`, the previous cluster's client agents remain members. Its servers
 * are always removed, because one that started again would have different data from the new cluster.
 */
export async function restoreCluster(
	{ dataDir, advertiseAddress, ports }: RuntimeConfig,
	{
		snapshot,
		nodeId,
		keepsAgents,
	}: { readonly snapshot: SnapshotContent; readonly nodeId: string; readonly keepsAgents: boolean },
): Promise<void> {
	const dir = join(dataDir, "raft");
	await rm(dir, { recursive: true, force: true });

	await beginWithState(
		{ disk: nodeDisk, dir, random: nodeRandom },
		{
			server: { id: nodeId, address: hostPort(advertiseAddress, ports.server), voter: true },
			pieces: encodeSnapshot({
				records: recordsForNewCluster(withLostNodesFailed(snapshot.records, keepsAgents), keepsAgents),
			}),
			newestIndex: snapshot.newestIndex,
		},
	);
}

/**
 * Prepares a snapshot's records for the new cluster. It drops the previous CA (the `membership` record), the join
 * tokens, and the ACL tokens of agents that do not belong to the new cluster. An `admission` record makes an agent a
 * member: these are dropped too, or with `keepsAgents` are marked as removed for servers.
 */
function recordsForNewCluster(records: readonly SnapshotRecord[], keepsAgents: boolean): readonly SnapshotRecord[] {
	const lostAccessorIds = new Set<string>();
	for (const { kind, value } of records) {
		if (kind !== "admission") continue;
		const isLost = !keepsAgents || value.kind === "server" || value.isRemoved;
		if (isLost) for (const id of value.accessorIds) lostAccessorIds.add(id);
	}

	return records.flatMap((record): readonly SnapshotRecord[] => {
		const { kind, value } = record;
		if (kind === "membership" || kind === "join-token") return [];
		if (kind === "acl-token" && lostAccessorIds.has(value.accessorId)) return [];

		if (kind !== "admission") return [record];
		if (!keepsAgents) return [];
		return [{ kind, value: { ...value, isRemoved: value.isRemoved || value.kind === "server" } }];
	});
}

/**
 * Marks the nodes of agents that cannot return as failed, and releases the internal names that were pinned to their
 * containers. Otherwise, a name such as `db.internal` would point to a dead machine.
 */
export function withLostNodesFailed(
	records: readonly SnapshotRecord[],
	keepsAgents: boolean,
): readonly SnapshotRecord[] {
	const agents = records.flatMap(({ kind, value }) => (kind === "admission" && !value.isRemoved ? [value] : []));
	const lostNodes = new Set<unknown>(
		agents.filter(({ kind }) => !keepsAgents || kind === "server").map(({ node }) => node),
	);

	return records.flatMap((record): readonly SnapshotRecord[] => {
		const { kind, value } = record;
		if (kind === "check" && value.checkId === serfHealth.checkId && lostNodes.has(value.node))
			return [{ kind, value: { ...value, status: "critical", output: "The cluster was restored without this agent" } }];
		if (kind !== "kv" || !value.key.startsWith(routeKeys.owners)) return [record];

		// This key pins an internal name to an instance.
		const owner = parseObject(Buffer.from(value.value).toString());
		if (!lostNodes.has(asObject(owner["Primary"])["Node"])) return [record];

		// Its standbys have other data, so they must remain excluded.
		const released = Buffer.from(JSON.stringify({ ...owner, IsPrimaryRemoved: true }));
		return owner["Standbys"] === undefined ? [] : [{ kind, value: { ...value, value: released } }];
	});
}
