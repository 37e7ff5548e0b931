import { expect, it } from "vitest";
import { routeKeys } from "../../protocol/routes/index.ts";
import type { SnapshotRecord } from "../state/index.ts";
import { withLostNodesFailed } from "./restore-cluster.ts";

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
