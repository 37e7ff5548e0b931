import { hostPort } from "../../lib/net/ip-address.ts";
import { sha256 } from "../../lib/node/index.ts";
import { type SnapshotRecord, StateStore } from "../state/index.ts";
import type { SnapshotContent } from "./content.ts";

/** A server in a snapshot's catalog. `Address` is the `host:port` of its server port. */
export interface SavedServer {
	readonly Node: string;
	readonly Address: string;
}

/** Returns the servers of the cluster that saved a snapshot. */
export function savedServers({ records }: SnapshotContent): readonly SavedServer[] {
	const hosts = new Map(records.flatMap(({ kind, value }) => (kind === "node" ? [[value.node, value.address]] : [])));
	return records.flatMap(({ kind, value }) => {
		// Each server is registered in the catalog as an instance of the service `consul`.
		if (kind !== "service" || value.id !== "consul") return [];
		const host = hosts.get(value.node);
		return host === undefined ? [] : [{ Node: value.node, Address: hostPort(host, value.port) }];
	});
}

/**
 * Loads the records into a state store as a server would, and counts what it contains. Fails with the same errors as a
 * restore.
 */
export function summarizeSnapshot(content: SnapshotContent) {
	const store = new StateStore({ wakeSlices: (wake) => void setImmediate(wake), hashSecret: sha256 });
	const restore = store.restore();
	for (const record of content.records) restore.add(record);
	restore.finish();

	const count = (kind: SnapshotRecord["kind"]) => content.records.filter((record) => record.kind === kind).length;
	const { nodes, services, instances } = store.catalogUsage().value;
	return {
		Servers: savedServers(content),
		Nodes: nodes,
		Services: services,
		Instances: instances,
		Keys: store.counts().kv,
		Sessions: count("session"),
		Queries: count("query"),
		Tokens: count("acl-token"),
		Policies: count("acl-policy"),
		Roles: count("acl-role"),
	};
}
