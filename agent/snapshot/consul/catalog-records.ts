import type { Infer } from "../../../lib/msgpack/index.ts";
import type { registerRequest } from "../../rpc/index.ts";
import type { SnapshotRecord } from "../../state/index.ts";

/**
 * Converts one of Consul's registrations to catalog records. Consul writes a separate registration for each node,
 * service and check.
 */
export function toCatalogRecords(request: Infer<typeof registerRequest>): readonly SnapshotRecord[] {
	// Skip records that were imported from a peer cluster, because they are not part of this cluster's own catalog.
	if (request.PeerName !== "") return [];

	const { Node: node, Service: service, Check: check } = request;
	if (service !== null) return [{ kind: "service", value: { ...service, node } }];
	if (check !== null) return [{ kind: "check", value: check }];

	// A registration with neither a service nor a check describes the node itself.
	const { Locality: locality } = request;
	const optionalLocality = locality === undefined ? {} : { locality };
	return [
		{
			kind: "node",
			value: {
				node,
				id: request.ID,
				address: request.Address,
				datacenter: request.Datacenter,
				taggedAddresses: request.TaggedAddresses,
				meta: request.NodeMeta,
				...optionalLocality,
				createIndex: request.CreateIndex,
				modifyIndex: request.ModifyIndex,
			},
		},
	];
}
