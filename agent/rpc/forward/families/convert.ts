import type { InstanceRecord } from "../../../state/index.ts";
import type { WireCheckServiceNode } from "../../wire/catalog-structs.ts";

/** Converts instances between records and wire messages, which arrange the parts of an instance differently. */

export function wireInstance({ node, service, checks }: InstanceRecord): WireCheckServiceNode {
	return { Node: node, Service: service, Checks: checks.length === 0 ? null : checks };
}

/** Returns a list with the instance, or an empty list if the message lacks its node or service. */
export function instanceRecord({ Node: node, Service: service, Checks }: WireCheckServiceNode): InstanceRecord[] {
	if (node === null || service === null) return [];
	return [{ node, service: { ...service, node: node.node }, checks: Checks ?? [] }];
}

/**
 * Prepares an instance for a service's list of instances. In that list, Consul never sends nil as the service's
 * metadata.
 */
export function listedInstance(instance: InstanceRecord): InstanceRecord {
	const { service } = instance;
	return service.meta === null ? { ...instance, service: { ...service, meta: {} } } : instance;
}
