import type { InstanceRecord } from "../../state/index.ts";
import { checkProtobuf, nodeProtobuf, serviceProtobuf } from "../../structs/index.ts";
import { catalogOps } from "./messages.ts";

/** Returns the update for an instance that is new or has changed. It is the payload of an event, without the index. */
export function registerUpdate(instance: InstanceRecord) {
	return { Op: catalogOps.register, CheckServiceNode: instanceMessage(instance) };
}

/**
 * Returns the update for an instance that was removed. The checks are omitted, because subscribers only need to
 * identify the node and the service.
 */
export function deregisterUpdate(instance: InstanceRecord) {
	return { Op: catalogOps.deregister, CheckServiceNode: instanceMessage({ ...instance, checks: [] }) };
}

function instanceMessage({ node, service, checks }: InstanceRecord) {
	return {
		Node: nodeProtobuf.convert(node),
		Service: serviceProtobuf.convert(service),
		Checks: checks.map(checkProtobuf.convert),
	};
}
