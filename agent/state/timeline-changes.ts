import { isMaintenanceCheck } from "../../lib/api/index.ts";
import type { CheckRecord, NodeRecord, ServiceRecord, SessionRecord } from "./records.ts";
import type { Change } from "./timeline.ts";

/** Maximum length of the check output that an entry keeps. */
const outputLengthMax = 200;

/** Returns the timeline entry for a check, or undefined if its status is unchanged. */
export function checkChange(before: CheckRecord | undefined, after: CheckRecord | undefined): Change | undefined {
	const check = after ?? before;
	if (check === undefined || before?.status === after?.status) return undefined;

	const { node, checkId, name, serviceId, serviceName, output, notes } = check;
	// A maintenance check has its reason in the notes.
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

/** Returns the timeline entry for an instance, or undefined if its address and tags are unchanged. */
export function serviceChange(before: ServiceRecord | undefined, after: ServiceRecord | undefined): Change | undefined {
	const service = after ?? before;
	const oldText = before && describeService(before);
	const newText = after && describeService(after);
	if (service === undefined || oldText === newText) return undefined;

	const { node, service: serviceName, id: serviceId } = service;
	if (oldText === undefined) return { kind: "service", node, serviceName, serviceId, after: newText };
	if (newText === undefined) return { kind: "service", node, serviceName, serviceId, before: oldText };
	return { kind: "service", node, serviceName, serviceId, before: oldText, after: newText };
}

/** Returns the timeline entry for a node, or undefined if its address is unchanged. */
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

/**
 * Returns the timeline entry for a lock. `before` or `after` is undefined if no session holds the key at that point.
 */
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
	const host = address.includes(":") ? `[${address}]` : address;
	const location = socketPath ?? (port === 0 ? address : `${host}:${port}`);
	return [location, ...(tags ?? [])].join(" ").trim();
}

function firstLine(text: string): string {
	const end = text.trimStart().indexOf("\n");
	const line = end < 0 ? text.trim() : text.trimStart().slice(0, end).trim();
	// A slice keeps its whole source string in memory, so slice a newly built string instead of the original.
	return ` ${line.slice(0, outputLengthMax)}`.slice(1);
}
