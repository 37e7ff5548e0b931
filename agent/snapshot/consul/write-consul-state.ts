import { type Codec, string, struct, u64, Writer } from "../../../lib/msgpack/index.ts";
import { policyMessage, roleMessage, tokenMessage } from "../../endpoints/index.ts";
import { type StoredKind, storedKind } from "../../fsm/index.ts";
import { registerRequest } from "../../rpc/index.ts";
import type {
	AclRoleRecord,
	AclTokenRecord,
	CheckRecord,
	NodeRecord,
	ServiceRecord,
	SnapshotRecord,
} from "../../state/index.ts";
import {
	authMethodMsgpack,
	autopilotMsgpack,
	bindingRuleMsgpack,
	coordinatesMsgpack,
	keyMsgpack,
	policyMsgpack,
	queryMsgpack,
	roleMsgpack,
	sessionMsgpack,
	tokenMsgpack,
} from "../../structs/index.ts";
import { toIndexRows } from "./index-rows.ts";

const header = struct({ LastIndex: u64 });
const indexRow = struct({ Key: string, Value: u64 });
/** The type byte that precedes each record, as in `consulRecordNames`. */
const typeBytes = {
	register: 0,
	kv: 2,
	session: 3,
	tombstone: 5,
	coordinate: 6,
	query: 7,
	autopilot: 9,
	index: 16,
	"acl-token": 17,
	"acl-policy": 19,
	"acl-role": 23,
	"acl-binding-rule": 25,
	"acl-auth-method": 27,
} as const;
const pieceSizeBytes = 64 * 1024;
const noBytes = new Uint8Array();
const serverServiceId = "consul";
const memberCheckId = "serfHealth";
/** Kinds of records that only hold the index at which other records last changed. They become Consul's index rows. */
const indexKinds: ReadonlySet<SnapshotRecord["kind"]> = new Set([
	"indexes",
	"node-indexes",
	"service-index",
	"acl-indexes",
]);

/**
 * Converts disco's records to the state of a Consul 1.14 snapshot, and yields it in pieces. `records` may be in any
 * order. Kinds of records that Consul does not support are counted in `leftOut`.
 *
 * Set `beforeJoin` if the snapshot will be restored before the client agents have joined the Consul cluster. It omits
 * the `serfHealth` check of live client agents. Once a minute, Consul's leader removes the nodes that have this check
 * but are not in its gossip pool, together with their sessions. Without the check, the nodes stay until they join, and
 * the check is then added again.
 */
export function* writeConsulState(
	records: Iterable<SnapshotRecord>,
	lastIndex: number,
	leftOut: Map<StoredKind, number>,
	{ beforeJoin = false }: { readonly beforeJoin?: boolean } = {},
): Generator<Uint8Array> {
	const writer = new Writer(pieceSizeBytes * 2);
	header.write(writer, { LastIndex: lastIndex });

	const nodes = new Map<string, NodeRecord>();
	/**
	 * Services, checks and indexes are written after the first pass, because Consul needs a service to follow its node,
	 * and a check to follow its service.
	 */
	const services: ServiceRecord[] = [];
	const checks: CheckRecord[] = [];
	const indexes: SnapshotRecord[] = [];

	function write<Value>(type: number, codec: Codec<Value>, value: Value): void {
		writer.appendByte(type);
		codec.write(writer, value);
	}

	function register(node: NodeRecord, content: Partial<Parameters<typeof registerRequest.write>[1]>): void {
		write(typeBytes.register, registerRequest, { ...nodeRegistration(node), ...content });
	}

	/** Writes a record, or saves it for a later pass if it depends on other records. */
	function writeOrDefer(record: SnapshotRecord): void {
		if (record.kind === "node") {
			nodes.set(record.value.node.toLowerCase(), record.value);
			register(record.value, {});
		} else if (record.kind === "service") {
			services.push(record.value);
		} else if (record.kind === "check") {
			checks.push(record.value);
		} else if (indexKinds.has(record.kind)) {
			indexes.push(record);
		} else {
			// Consul would serve the encrypted value of a secret, so secrets are left out.
			const kind = storedKind(record);
			const isWritten = kind === record.kind && writeStandalone(record as { kind: Kind; value: never }, write);
			if (!isWritten) leftOut.set(kind, (leftOut.get(kind) ?? 0) + 1);
		}
	}

	for (const record of records) {
		writeOrDefer(record);
		if (writer.sizeBytes >= pieceSizeBytes) yield writer.finish();
	}

	for (const service of services) {
		const node = nodes.get(service.node.toLowerCase());
		if (node !== undefined) register(node, { Service: service });
		if (writer.sizeBytes >= pieceSizeBytes) yield writer.finish();
	}

	const serverNodes = findServerNodes(services);
	for (const check of checks) {
		if (beforeJoin && isLiveClientCheck(check, serverNodes)) continue;
		const node = nodes.get(check.node.toLowerCase());
		if (node !== undefined) register(node, { Check: check });
		if (writer.sizeBytes >= pieceSizeBytes) yield writer.finish();
	}

	for (const [Key, Value] of toIndexRows(indexes, nodes)) write(typeBytes.index, indexRow, { Key, Value });
	yield writer.finish();
}

/** Returns the lowercase names of the nodes that are servers. */
function findServerNodes(services: readonly ServiceRecord[]): ReadonlySet<string> {
	return new Set(services.filter(({ id }) => id === serverServiceId).map(({ node }) => node.toLowerCase()));
}

/** Returns whether a check is the passing `serfHealth` check of a client agent. */
function isLiveClientCheck({ checkId, status, node }: CheckRecord, serverNodes: ReadonlySet<string>): boolean {
	return checkId === memberCheckId && status === "passing" && !serverNodes.has(node.toLowerCase());
}

type Write = <Value>(type: number, codec: Codec<Value>, value: Value) => void;

type Kind = SnapshotRecord["kind"];
type RecordValue<K extends Kind> = Extract<SnapshotRecord, { readonly kind: K }>["value"];

/**
 * Writers for the records that do not depend on other records. Consul does not support the kinds that are missing here.
 */
const writers: { readonly [K in Kind]?: (value: RecordValue<K>, write: Write) => void } = {
	kv: (value, write) => write(typeBytes.kv, keyMsgpack, value),
	tombstone: ({ key, index }, write) => {
		const entry = { key, flags: 0n, value: noBytes, lockIndex: 0, createIndex: 0, modifyIndex: index };
		write(typeBytes.tombstone, keyMsgpack, entry);
	},
	session: (value, write) => write(typeBytes.session, sessionMsgpack, value),
	query: (value, write) => write(typeBytes.query, queryMsgpack, value),
	coordinate: (value, write) => write(typeBytes.coordinate, coordinatesMsgpack, [value]),
	autopilot: (value, write) => write(typeBytes.autopilot, autopilotMsgpack, value),
	"acl-policy": (value, write) => write(typeBytes["acl-policy"], policyMsgpack, policyMessage(value)),
	"acl-role": (value, write) => write(typeBytes["acl-role"], roleMsgpack, roleMessage(withLinks(value))),
	"acl-token": (value, write) => {
		const token = { ...withLinks(value), roles: value.roles.map(linkTo) };
		write(typeBytes["acl-token"], tokenMsgpack, tokenMessage(token));
	},
	"acl-auth-method": (value, write) => write(typeBytes["acl-auth-method"], authMethodMsgpack, value),
	"acl-binding-rule": (value, write) => write(typeBytes["acl-binding-rule"], bindingRuleMsgpack, value),
};

/** Writes a record that does not depend on other records. Returns false if Consul does not support its kind. */
function writeStandalone<K extends Kind>({ kind, value }: { kind: K; value: RecordValue<K> }, write: Write): boolean {
	const writeValue = writers[kind];
	writeValue?.(value, write);
	return writeValue !== undefined;
}

/**
 * Returns a reference to a policy or role. The name can stay empty, because Consul looks it up when it reads the
 * record.
 */
function linkTo(id: string) {
	return { id, name: "" };
}

/** Replaces the policy IDs of a role or token with the ID and name pairs that Consul stores. */
function withLinks<Record extends AclRoleRecord | AclTokenRecord>(record: Record) {
	return { ...record, policies: record.policies.map(linkTo) };
}

function nodeRegistration(node: NodeRecord) {
	return {
		...registerRequest.zero,
		Datacenter: node.datacenter,
		ID: node.id,
		Node: node.node,
		Address: node.address,
		TaggedAddresses: node.taggedAddresses,
		NodeMeta: node.meta,
		Locality: node.locality,
		CreateIndex: node.createIndex,
		ModifyIndex: node.modifyIndex,
	};
}
