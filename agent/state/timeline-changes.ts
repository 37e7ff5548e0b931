import { isMaintenanceCheck } from "../../protocol/api/index.ts";
import type { CheckRecord, NodeRecord, ServiceRecord, SessionRecord } from "./records.ts";
import { isStarting } from "./starting-checks.ts";
import type { Change } from "./timeline.ts";

/** Maximum length of the check output that an entry keeps. */
const outputLengthMax = 200;
/** Maximum number of checks that the entry of a removal keeps. */
const checksMax = 8;

/**
 * Returns the timeline entry for a check, or undefined if its status is unchanged. A first result that fails and a
 * restart after a failure get an entry too, although the check stays critical. Here and in the functions below,
 * `before` is undefined if the record was created, and `after` is undefined if it was removed. Entries omit the fields
 * that do not apply.
 */
export function checkChange(before: CheckRecord | undefined, after: CheckRecord | undefined): Change | undefined {
	const check = after ?? before;
	if (check === undefined) return undefined;

	const [wasStarting, isStartingNow] = [isStarting(before), isStarting(after)];
	if (before?.status === after?.status && wasStarting === isStartingNow) return undefined;

	const { node, checkId, name, serviceId, serviceName, output, notes } = check;
	// For a maintenance check, show the reason for the maintenance, which is stored in the notes.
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
		...(wasStarting ? { starting: "before" } : {}),
		...(isStartingNow ? { starting: "after" } : {}),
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

/**
 * Adds the last statuses of its checks to the removal of an instance or node, because nothing else would show in which
 * state it was. Failing checks are kept first.
 */
export function withLastChecks(change: Change, checks: readonly CheckRecord[]): Change {
	if (checks.length === 0) return change;

	const failingFirst = checks.toSorted((a, b) => Number(a.status === "passing") - Number(b.status === "passing"));
	const statuses = failingFirst
		.slice(0, checksMax)
		.map((each) => [each.checkId, isStarting(each) ? "starting" : each.status]);
	return { ...change, checks: Object.freeze(Object.fromEntries(statuses)) };
}

/** Returns the timeline entry for a session that was created (`isNew`) or that ended. */
export function sessionChange({ id, node, name }: SessionRecord, isNew: boolean): Change {
	return { kind: "session", session: id, node, ...(isNew ? { after: name } : { before: name }) };
}

/**
 * Returns the timeline entry for a lock. `before` and `after` are the IDs of the sessions that held the key before and
 * after the write, or undefined if it was not locked.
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

/** Returns an instance's location followed by its tags, for example `10.0.0.1:80 blue v2`. */
function describeService({ address, port, socketPath, tags }: ServiceRecord): string {
	const host = address.includes(":") ? `[${address}]` : address;
	const endpoint = port === 0 ? address : `${host}:${port}`;
	const location = socketPath ?? endpoint;
	return [location, ...(tags ?? [])].join(" ").trim();
}

function firstLine(text: string): string {
	const end = text.trimStart().indexOf("\n");
	const line = end < 0 ? text.trim() : text.trimStart().slice(0, end).trim();
	// In V8, a slice keeps its whole source string in memory. Prepending a space and slicing it off again forces a copy,
	// so that the timeline does not retain the check's full output.
	return ` ${line.slice(0, outputLengthMax)}`.slice(1);
}
