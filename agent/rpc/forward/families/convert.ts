import type { InstanceRecord } from "../../../state/index.ts";
import type { WireCheckServiceNode } from "../../wire/catalog-structs.ts";

/** These functions convert instances between records and messages, which have the parts of an instance in other places. */

export function wireInstance({ node, service, checks }: InstanceRecord): WireCheckServiceNode {
	return { Node: node, Service: service, Checks: checks.length === 0 ? null : checks };
}

export function instanceRecord({ Node: node, Service: service, Checks }: WireCheckServiceNode): InstanceRecord[] {
	if (node === null || service === null) return [];
	return [{ node, service: { ...service, node: node.node }, checks: Checks ?? [] }];
}

/** Returns an instance for the list of a service's instances, where Consul never sends nil as the service's metadata. */
export function listedInstance(instance: InstanceRecord): InstanceRecord {
	const { service } = instance;
	return service.meta === null ? { ...instance, service: { ...service, meta: {} } } : instance;
}
