import {
	type CheckContent,
	checkBytes,
	keyBytes,
	type NodeContent,
	type Registration,
	recordBytes,
	type ServiceContent,
	type SnapshotRecord,
	type StateStore,
	serviceBytes,
	type TxnOperation,
} from "../state/index.ts";
import type { Command } from "./command.ts";
import { decodeSnapshot } from "./snapshot-encoding.ts";

/**
 * A change to an existing check's output does not count as growth if the output is at most this long, so that checks
 * can still be updated when the state is full. It is the default output limit plus room for the truncation note.
 */
const uncountedOutputMax = 4_096 + 256;

/** The transaction verbs that store data, and so can grow the state. */
const verbsThatStore = new Set(["set", "cas", "lock", "unlock"]);

type StoredRecords = Pick<StateStore, "catalogRecords" | "storedKey" | "storedQuery">;

const missing = () => undefined;
const emptyStore: StoredRecords = {
	catalogRecords: { node: missing, service: missing, check: missing },
	storedKey: missing,
	storedQuery: missing,
};

/**
 * Returns an upper bound for `estimateGrowth`. It needs no lookups in the store, because it assumes that the command
 * replaces no existing record.
 */
export function growthUpperBound(command: Command): number {
	return estimateGrowth(emptyStore, command);
}

/**
 * Estimates how many bytes a command adds to `StateStore.sizeBytes`, assuming that its conditions (such as cas) hold.
 * Returns 0 for a command that does not grow the state.
 */
export function estimateGrowth(store: StoredRecords, command: Command): number {
	switch (command.kind) {
		case "kv":
			return "value" in command.write ? keyGrowth(store, command.write) : 0;
		case "txn":
			return sumBy(command.operations, (operation) => operationGrowth(store, operation));
		case "register":
			return registrationGrowth(store, command.registration);
		case "session-create":
			return recordBytes(command.session);
		case "query-set":
			return recordGrowth(store.storedQuery(command.query.id), command.query, recordBytes);
		case "acl":
			return sumBy(command.changes, (change) => (change.kind.endsWith("-delete") ? 0 : recordBytes(change)));
		case "authority":
		case "autopilot":
		case "coordinates":
		case "deregister":
		case "enrollment":
		case "kv-history-rules":
		case "leader":
		case "query-delete":
		case "session-destroy":
			return 0;
	}
}

/**
 * Returns whether the cluster needs this command to manage itself, even when the state is full: agents must be able to
 * join, and operators must be able to log in and take locks.
 */
export function isEssentialCommand(command: Command): boolean {
	if (command.kind !== "register") return command.kind === "acl" || command.kind === "session-create";

	// A joining agent is registered with only its `serfHealth` check and, if it is a server, the `consul` service.
	const { service, checks } = command.registration;
	const hasNoUserService = service === undefined || service.id === "consul";
	return hasNoUserService && checks.every(({ checkId }) => checkId === "serfHealth");
}

/**
 * Returns the `StateStore.sizeBytes` that a snapshot's state would have, without keeping its records. Fails like
 * `decodeSnapshot`.
 */
export async function measureSnapshot(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<number> {
	let sum = 0;
	const add = (record: SnapshotRecord) => {
		sum += snapshotRecordBytes(record);
	};
	await decodeSnapshot(pieces, { add, finish: () => undefined });
	return sum;
}

function snapshotRecordBytes(record: SnapshotRecord): number {
	switch (record.kind) {
		case "kv":
			return keyBytes(record.value);
		case "service":
			return serviceBytes(record.value);
		case "check":
			return checkBytes(record.value);
		case "node":
		case "session":
		case "query":
		case "acl-policy":
		case "acl-role":
		case "acl-token":
		case "acl-auth-method":
		case "acl-binding-rule":
			return recordBytes(record.value);
		case "acl-indexes":
		case "admission":
		case "authority":
		case "autopilot":
		case "coordinate":
		case "indexes":
		case "join-token":
		case "kv-history-rule":
		case "kv-revision":
		case "membership":
		case "node-indexes":
		case "service-index":
		case "tombstone":
			return 0;
	}
}

function operationGrowth(store: StoredRecords, operation: TxnOperation): number {
	if (!verbsThatStore.has(operation.verb)) return 0;
	switch (operation.kind) {
		case "kv":
			return keyGrowth(store, operation);
		case "node":
			return nodeGrowth(store, operation.node);
		case "service":
			return serviceGrowth(store, operation.node, operation.service);
		case "check":
			return checkGrowth(store, operation.node, operation.check);
		case "session":
			return 0;
	}
}

function registrationGrowth(store: StoredRecords, registration: Registration): number {
	const { skipNodeUpdate, service, checks, ...node } = registration;
	const isNodeUnchanged = skipNodeUpdate && store.catalogRecords.node(node.node) !== undefined;
	return (
		(isNodeUnchanged ? 0 : nodeGrowth(store, node)) +
		(service === undefined ? 0 : serviceGrowth(store, node.node, service)) +
		sumBy(checks, (check) => checkGrowth(store, node.node, check))
	);
}

function keyGrowth(store: StoredRecords, write: { readonly key: string; readonly value: Uint8Array }): number {
	const existing = store.storedKey(write.key);
	return Math.max(0, keyBytes(write) - (existing === undefined ? 0 : keyBytes(existing)));
}

function nodeGrowth(store: StoredRecords, node: NodeContent): number {
	return recordGrowth(store.catalogRecords.node(node.node), node, recordBytes);
}

function serviceGrowth(store: StoredRecords, node: string, service: ServiceContent): number {
	return recordGrowth(store.catalogRecords.service(node, service.id), { ...service, node }, serviceBytes);
}

function checkGrowth(store: StoredRecords, node: string, check: CheckContent): number {
	const existing = store.catalogRecords.check(node, check.checkId);
	if (existing === undefined) return checkBytes({ ...check, node });

	const { status, serviceName, serviceTags } = existing;
	const output = check.output.length <= uncountedOutputMax ? existing.output : check.output;
	// The store copies a check's service name and tags from the service, so measure with the stored ones.
	const serviceFields = check.serviceId === "" ? {} : { serviceName, serviceTags };
	// A change between standard statuses does not count as growth either, so measure with the stored status.
	const isStandardStatus = ["passing", "warning", "critical"].includes(check.status);
	const statusField = isStandardStatus ? { status } : {};

	return recordGrowth(existing, { ...check, ...serviceFields, ...statusField, node, output }, checkBytes);
}

/** Returns how much larger a record becomes when `content` is merged into it, or the full size of a new record. */
function recordGrowth<Content extends object>(
	existing: NoInfer<Content> | undefined,
	content: Content,
	measure: (content: NoInfer<Content>) => number,
): number {
	return existing === undefined
		? measure(content)
		: Math.max(0, measure({ ...existing, ...content }) - measure(existing));
}

function sumBy<Item>(items: readonly Item[], measure: (item: Item) => number): number {
	return items.reduce((sum, item) => sum + measure(item), 0);
}
