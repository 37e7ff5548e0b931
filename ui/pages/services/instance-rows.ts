import type { TimelineEntry } from "../../../protocol/api/index.ts";
import { shortInstanceName } from "../../../protocol/catalog/instance-name.ts";
import { type BriefEntry, instanceKey } from "../../api/catalog.ts";
import { instanceState } from "../../api/situation.ts";
import { metaPairs } from "../../components/facts.tsx";
import type { State } from "../../health.ts";
import { isCausedByLoss, type LostServerInfo } from "../../situation.ts";

export interface InstanceRow {
	readonly key: string;
	readonly id: string;
	readonly name: string;
	readonly node: string;
	readonly address: string;
	readonly state: State;
	/** The lowercase texts that the filter searches. */
	readonly texts: readonly string[];
	/**
	 * Exactly one of these is set: `entry` if the instance is in the catalog, or `server` if it was removed with a lost
	 * server.
	 */
	readonly entry?: BriefEntry;
	readonly server?: LostServerInfo;
}

export function toInstanceRow(entry: BriefEntry): InstanceRow {
	const { ID: id, Tags: tags, Meta: meta } = entry.Service;
	const [node, address] = [entry.Node.Node, instanceAddress(entry)];
	const name = shortInstanceName({ ID: id, Node: node });
	const texts = [[id, name, address, ...tags, ...metaPairs(meta)].join("\n").toLowerCase()];
	const state = instanceState(node, id, entry.Checks);
	return { key: instanceKey(entry), id, name, node, address, state, texts, entry };
}

/**
 * Returns rows for the instances that were removed with a lost server. They are no longer in the catalog, so their IDs
 * and addresses are taken from the timeline (`changes`). If the timeline does not reach back to the loss, one row
 * stands for all of them.
 */
export function buildLostRows(server: LostServerInfo, changes: readonly TimelineEntry[]): readonly InstanceRow[] {
	const { name: node } = server;
	const removed = changes.filter((change) => change.Kind === "service" && isCausedByLoss(server, change));
	// The previous value of a removed instance begins with its address, which is only a port if it used its node's.
	const host = server.address.replace(/:\d+$/, "");
	const addressById = new Map(
		removed.map(({ ServiceID: id = "", Before: before }) => [
			id,
			before?.split(" ", 1)[0]?.replace(/^(?=:)/, host) ?? "",
		]),
	);

	return [...(addressById.size > 0 ? addressById : [["", ""] as const])].map(([id, address]) => {
		const name = id === "" ? "Lost instances" : shortInstanceName({ ID: id, Node: node });
		const texts = [`${id} ${name} ${node} ${address}`.toLowerCase()];
		return { key: `${node}\t${id}\tlost`, id, name, node, address, state: "critical", texts, server };
	});
}

export function instanceAddress({
	Node: node,
	Service: service,
}: {
	readonly Node: Pick<BriefEntry["Node"], "Address">;
	readonly Service: Pick<BriefEntry["Service"], "Address" | "Port" | "SocketPath">;
}): string {
	if (service.SocketPath) return service.SocketPath;
	const host = service.Address || node.Address;
	// The API omits port 0.
	if (!service.Port) return host;
	return host.includes(":") ? `[${host}]:${service.Port}` : `${host}:${service.Port}`;
}
