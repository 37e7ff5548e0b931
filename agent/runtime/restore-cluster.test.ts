import { expect, it } from "vitest";
import { nodeDisk, nodeRandom } from "../../lib/node/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { decodeSnapshotRecords } from "../fsm/snapshot-encoding.ts";
import { RaftStore } from "../raft/raft-store.ts";
import type { SnapshotRecord } from "../state/index.ts";
import { restoreCluster, withLostNodesFailed } from "./restore-cluster.ts";

const records = ["server", "client"].flatMap((node) => [
	{ kind: "admission", value: { node, kind: node, isRemoved: false } },
	{ kind: "check", value: { node, checkId: "serfHealth", status: "passing" } },
	{
		kind: "kv",
		value: { key: routeKeys.owners + node, value: Buffer.from(JSON.stringify({ Primary: { Node: node } })) },
	},
]) as unknown as readonly SnapshotRecord[];

it.each([
	[true, ["critical", "passing"], [`${routeKeys.owners}client`]],
	[false, ["critical", "critical"], []],
])("only agents that can return keep their health and internal names (identity: %s)", (keepsAgents, statuses, keys) => {
	const restored = withLostNodesFailed(records, keepsAgents);
	expect(restored.flatMap(({ kind, value }) => (kind === "check" ? [value.status] : []))).toEqual(statuses);
	expect(restored.flatMap(({ kind, value }) => (kind === "kv" ? [value.key] : []))).toEqual(keys);
});

it("an internal name of a lost node stays away from its standbys", () => {
	const owner = { Primary: { Node: "server" }, Standbys: ["db@client"] };
	const record = { kind: "kv", value: { key: `${routeKeys.owners}db`, value: Buffer.from(JSON.stringify(owner)) } };

	const restored = withLostNodesFailed([records[0], record] as SnapshotRecord[], true);
	const owners = restored.flatMap(({ kind, value }) => (kind === "kv" ? [JSON.parse(String(value.value))] : []));
	expect(owners).toEqual([{ ...owner, IsPrimaryRemoved: true }]);
});

it.each([
	[true, ["admission server (removed)", "acl-token client", "admission client", "acl-token user"]],
	[false, ["acl-token user"]],
])("a new cluster admits nobody with the credentials of lost agents (identity: %s)", async (keepsAgents, kept) => {
	const saved = [
		{ kind: "membership", value: {} },
		{ kind: "join-token", value: {} },
		...["server", "client"].flatMap((node) => [
			{ kind: "acl-token", value: { accessorId: node } },
			{ kind: "admission", value: { node, kind: node, isRemoved: false, accessorIds: [node] } },
		]),
		{ kind: "acl-token", value: { accessorId: "user" } },
	];
	const dataDir = scratchDir().path();
	const config = { dataDir, advertiseAddress: "10.0.0.1", ports: { server: 8300 } } as never;
	await restoreCluster(config, { snapshot: { records: saved, newestIndex: 9 } as never, nodeId: "a", keepsAgents });

	const { store, snapshot } = await RaftStore.open({ disk: nodeDisk, dir: `${dataDir}/raft`, random: nodeRandom });
	await store.close();
	const restored = [...decodeSnapshotRecords(Buffer.concat(snapshot?.pieces ?? []))].map(({ kind, value }) => {
		if (kind === "admission") return `${kind} ${value.node}${value.isRemoved ? " (removed)" : ""}`;
		return kind === "acl-token" ? `${kind} ${value.accessorId}` : kind;
	});
	expect(restored).toEqual(kept);
});
