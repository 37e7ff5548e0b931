import { isMaintenanceCheck } from "../../lib/api/index.ts";
import type { CheckRecord, NodeRecord, ServiceRecord, SessionRecord } from "./records.ts";
import type { Change } from "./timeline.ts";

/** Limits the text that an entry has of a check's output. */
const outputLengthMax = 200;

/** Returns the change of a check, or undefined if its status stays the same. */
export function checkChange(before: CheckRecord | undefined, after: CheckRecord | undefined): Change | undefined {
	const check = after ?? before;
	if (check === undefined || before?.status === after?.status) return undefined;
	const { node, checkId, name, serviceId, serviceName, output, notes } = check;
	// The reason for a maintenance is in the notes.
	const text = firstLine(isMaintenanceCheck(checkId) ? notes : output);
	return {
		kind: "check",
		node,
		checkId,
		checkName: name,
		...(serviceId === "" ? {} : { serviceId, serviceName }),
		...(before === undefined ? {} : { before: before.status }),
		...(after === undefined ? {} : { after: after.status }),
		...(text === "" ? {} : { output: text }),
	};
}

/** Returns the change of an instance, or undefined if its address and tags stay the same. */
export function serviceChange(before: ServiceRecord | undefined, after: ServiceRecord | undefined): Change | undefined {
	const service = after ?? before;
	const was = before && describeService(before);
	const is = after && describeService(after);
	if (service === undefined || was === is) return undefined;
	const { node, service: serviceName, id: serviceId } = service;
	if (was === undefined) return { kind: "service", node, serviceName, serviceId, after: is };
	if (is === undefined) return { kind: "service", node, serviceName, serviceId, before: was };
	return { kind: "service", node, serviceName, serviceId, before: was, after: is };
}

/** Returns the change of a node, or undefined if its address stays the same. */
export function nodeChange(before: NodeRecord | undefined, after: NodeRecord | undefined): Change | undefined {
	const node = after ?? before;
	if (node === undefined || before?.address === after?.address) return undefined;
	return {
		kind: "node",
		node: node.node,
		...(before === undefined ? {} : { before: before.address }),
		...(after === undefined ? {} : { after: after.address }),
	};
}

export function sessionChange({ id, node, name }: SessionRecord, isNew: boolean): Change {
	return { kind: "session", session: id, node, ...(isNew ? { after: name } : { before: name }) };
}

/** Returns the change of a lock. Both sessions are undefined if the key is free. */
export function lockChange(key: string, before: string | undefined, after: string | undefined): Change {
	const session = after ?? before;
	return {
		kind: "lock",
		key,
		...(session === undefined ? {} : { session }),
		...(before === undefined ? {} : { before }),
		...(after === undefined ? {} : { after }),
	};
}

function describeService({ address, port, socketPath, tags }: ServiceRecord): string {
	const place = socketPath ?? (port === 0 ? address : `${address.includes(":") ? `[${address}]` : address}:${port}`);
	return [place, ...(tags ?? [])].join(" ").trim();
}

function firstLine(text: string): string {
	const end = text.trimStart().indexOf("\n");
	const line = end < 0 ? text.trim() : text.trimStart().slice(0, end).trim();
	// A slice keeps the whole text in memory, unless it is a slice of a new text.
	return ` ${line.slice(0, outputLengthMax)}`.slice(1);
}
