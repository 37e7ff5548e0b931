import type { InstanceRecord } from "../../../state/index.ts";
import type { WireCheckServiceNode } from "../../wire/catalog-structs.ts";

/**
 * Converts service instances between records and RPC messages. In a record, the service contains its node's name; in a
 * message, it does not.
 */

export function instanceToWire({ node, service, checks }: InstanceRecord): WireCheckServiceNode {
	return { Node: node, Service: service, Checks: checks.length === 0 ? null : checks };
}

/**
 * Converts a message to a record. The result is a list for use with `flatMap`: it is empty if the message has no node
 * or no service.
 */
export function instanceFromWire({ Node: node, Service: service, Checks }: WireCheckServiceNode): InstanceRecord[] {
	if (node === null || service === null) return [];
	return [{ node, service: { ...service, node: node.node }, checks: Checks ?? [] }];
}

/**
 * Replaces null service metadata with an empty map, because Consul never sends nil metadata when it lists a service's
 * instances.
 */
export function withNonNullMeta(instance: InstanceRecord): InstanceRecord {
	const { service } = instance;
	return service.meta === null ? { ...instance, service: { ...service, meta: {} } } : instance;
}
