import type {
	AclChange,
	AutopilotContent,
	CaContent,
	CoordinateRecord,
	Deregistration,
	EnrollmentChange,
	HistoryCounts,
	KvHistoryRule,
	KvWrite,
	PreparedQueryContent,
	Registration,
	SessionContent,
	TxnOperation,
	WithLostServers,
	WriteOrigin,
} from "../state/index.ts";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { newerDataError } from "./newer-data.ts";
import { completeSession } from "./snapshot-records.ts";
import { decodeTxnOperations, encodeTxnOperations } from "./txn-encoding.ts";

/**
 * The data format version that this build can read and write (docs/internals/raft.md). Servers announce it in gossip,
 * because a server must never receive a command that it does not understand.
 */
export const dataFormat = 5;

/** The data format that introduced secret keys. */
export const secretsFormat = 5;

/**
 * A state change that goes through the replicated log. `origin` records the change's author and time; only changes that
 * have one appear in the timeline.
 */
export type Command =
	| { readonly kind: "register"; readonly registration: Registration; readonly origin?: WriteOrigin }
	| { readonly kind: "deregister"; readonly deregistration: Deregistration; readonly origin?: WriteOrigin }
	| { readonly kind: "kv"; readonly write: KvWrite; readonly origin?: WriteOrigin }
	| { readonly kind: "session-create"; readonly session: SessionContent; readonly origin?: WriteOrigin }
	| { readonly kind: "session-destroy"; readonly id: string; readonly origin?: WriteOrigin }
	/** With `existing`, the query must exist and is replaced. */
	| { readonly kind: "query-set"; readonly query: PreparedQueryContent; readonly existing: boolean }
	| { readonly kind: "query-delete"; readonly id: string }
	| { readonly kind: "coordinates"; readonly updates: readonly CoordinateRecord[] }
	/** Records the leader in the timeline. */
	| { readonly kind: "leader"; readonly node: string; readonly origin: WriteOrigin }
	/** With `index`, the command takes effect only if the record's `modifyIndex` equals it. */
	| { readonly kind: "autopilot"; readonly content: AutopilotContent & WithLostServers; readonly index?: number }
	| { readonly kind: "txn"; readonly operations: readonly TxnOperation[]; readonly origin?: WriteOrigin }
	/**
	 * Sets the KV history rules or, with `kept`, instead prunes the oldest revisions and tombstones down to those counts.
	 * Older versions ignore `kept` and set the rules, so a pruning command must carry the current rules.
	 */
	| { readonly kind: "kv-history-rules"; readonly rules: readonly KvHistoryRule[]; readonly kept?: HistoryCounts }
	/** Creates the CA. Has no effect if a CA already exists. */
	| { readonly kind: "authority"; readonly content: CaContent }
	/** Applies the changes atomically. */
	| { readonly kind: "acl"; readonly changes: readonly AclChange[] }
	| { readonly kind: "enrollment"; readonly change: EnrollmentChange };

/**
 * The first byte of a command in the log. Numbers are never reused: a format that changes incompatibly gets a new
 * number, so that disco can still read the logs of every released version.
 */
const commandTypes = {
	register: 1,
	deregister: 2,
	kv: 3,
	"session-create": 4,
	"session-destroy": 5,
	"query-set": 6,
	"query-delete": 7,
	coordinates: 8,
	/**
	 * Shares its number with `coordinates`, because version 0.1.0 stops applying the log at an unknown type. It is
	 * encoded as an empty list of coordinates followed by extra fields, which that version ignores.
	 */
	leader: 8,
	autopilot: 9,
	txn: 10,
	"kv-history-rules": 11,
	authority: 12,
	acl: 13,
	enrollment: 14,
} as const;

/** A KV operation is encoded as its position in this list, so the order must never change. */
const kvOperations = ["set", "cas", "lock", "unlock", "delete", "delete-cas", "delete-tree"] as const;
/**
 * These bits are added to a KV operation whose `secret` is true or false. Older versions stop at the unknown number,
 * and so never serve an encrypted value.
 */
const secretBit = 0x40;
const unmarkBit = 0x80;

/**
 * Encodes a command as a type byte followed by its content. KV writes use binary fields with raw values. The other
 * commands are rare and have many optional fields, so they use JSON.
 */
export function encodeCommand(command: Command): Uint8Array {
	const writer = writerFor(command);
	writer.byte(commandTypes[command.kind]);

	switch (command.kind) {
		case "register":
			writer.text(JSON.stringify(command.registration));
			encodeOrigin(writer, command.origin);
			break;
		case "deregister":
			writer.text(JSON.stringify(command.deregistration));
			encodeOrigin(writer, command.origin);
			break;
		case "kv":
			encodeKvWrite(writer, command.write);
			encodeOrigin(writer, command.origin);
			break;
		case "session-create":
			writer.text(JSON.stringify(command.session));
			encodeOrigin(writer, command.origin);
			break;
		case "session-destroy":
			writer.text(command.id);
			encodeOrigin(writer, command.origin);
			break;
		case "query-delete":
			writer.text(command.id);
			break;
		case "query-set":
			writer.byte(command.existing ? 1 : 0);
			writer.text(JSON.stringify(command.query));
			break;
		case "coordinates":
			writer.text(JSON.stringify(command.updates));
			break;
		case "leader":
			writer.text("[]");
			writer.text(command.node);
			encodeOrigin(writer, command.origin);
			break;
		case "autopilot":
			writer.text(JSON.stringify({ content: command.content, index: command.index }));
			break;
		case "txn":
			encodeTxnOperations(writer, command.operations);
			encodeOrigin(writer, command.origin);
			break;
		case "kv-history-rules":
			writer.text(JSON.stringify(command.rules));
			if (command.kept !== undefined) writer.text(JSON.stringify(command.kept));
			break;
		case "authority":
			writer.text(JSON.stringify(command.content));
			break;
		case "acl":
			writer.text(JSON.stringify(command.changes));
			break;
		case "enrollment":
			writer.text(JSON.stringify(command.change));
			break;
	}

	// Do not keep a large buffer for later commands.
	if (sharedWriter.capacityBytes > sharedWriterBytesMax) sharedWriter = new ByteWriter();
	return writer.take();
}

/** Decodes a command. Fails with `DATA_NEWER`, `BYTES_CUT_SHORT` or `BYTES_INVALID`. */
export function decodeCommand(bytes: Uint8Array): Command {
	const reader = new ByteReader(bytes);
	const type = reader.byte();
	switch (type) {
		case commandTypes.register:
			return { kind: "register", registration: JSON.parse(reader.text()), ...decodeOrigin(reader) };
		case commandTypes.deregister:
			return { kind: "deregister", deregistration: JSON.parse(reader.text()), ...decodeOrigin(reader) };
		case commandTypes.kv:
			return { kind: "kv", write: decodeKvWrite(reader), ...decodeOrigin(reader) };
		case commandTypes["session-create"]:
			return { kind: "session-create", session: completeSession(JSON.parse(reader.text())), ...decodeOrigin(reader) };
		case commandTypes["session-destroy"]:
			return { kind: "session-destroy", id: reader.text(), ...decodeOrigin(reader) };
		case commandTypes["query-set"]:
			return { kind: "query-set", existing: reader.byte() === 1, query: JSON.parse(reader.text()) };
		case commandTypes["query-delete"]:
			return { kind: "query-delete", id: reader.text() };
		case commandTypes.coordinates:
			return decodeCoordinatesOrLeader(reader);
		case commandTypes.autopilot:
			return { kind: "autopilot", ...JSON.parse(reader.text()) };
		case commandTypes.txn:
			return { kind: "txn", operations: decodeTxnOperations(reader), ...decodeOrigin(reader) };
		case commandTypes["kv-history-rules"]:
			return {
				kind: "kv-history-rules",
				rules: JSON.parse(reader.text()),
				...(reader.remainingBytes === 0 ? {} : { kept: JSON.parse(reader.text()) }),
			};
		case commandTypes.authority:
			return { kind: "authority", content: JSON.parse(reader.text()) };
		case commandTypes.acl:
			return { kind: "acl", changes: JSON.parse(reader.text()) };
		case commandTypes.enrollment:
			return { kind: "enrollment", change: JSON.parse(reader.text()) };
		default:
			throw newerDataError(`a command of type ${type}`);
	}
}

/** Decodes a command of the type that `coordinates` and `leader` share. Only `leader` has data after the list. */
function decodeCoordinatesOrLeader(reader: ByteReader): Command {
	const updates = JSON.parse(reader.text());
	if (reader.remainingBytes === 0) return { kind: "coordinates", updates };
	const node = reader.text();
	return { kind: "leader", node, origin: { timeMs: 0, author: "", ...decodeOrigin(reader).origin } };
}

/** Appends the optional origin to a command. Commands written by versions without key history have no origin. */
function encodeOrigin(writer: ByteWriter, origin: WriteOrigin | undefined): void {
	if (origin === undefined) return;
	writer.number(origin.timeMs);
	writer.text(origin.author);
	// The note comes last, so that versions that do not support notes can ignore it.
	if (origin.note !== undefined) writer.text(origin.note);
}

function decodeOrigin(reader: ByteReader): { readonly origin?: WriteOrigin } {
	if (reader.remainingBytes === 0) return {};
	const timeMs = reader.number();
	const author = reader.text();
	return { origin: reader.remainingBytes === 0 ? { timeMs, author } : { timeMs, author, note: reader.text() } };
}

/**
 * Commands share one writer, because allocating a buffer for each would cost as much as filling it. The writer is
 * replaced if it grows large.
 */
let sharedWriter = new ByteWriter();
const sharedWriterBytesMax = 64 * 1024;

/** Returns an empty writer whose buffer is usually large enough for the command. */
function writerFor(command: Command): ByteWriter {
	const valueBytes = command.kind === "kv" && "value" in command.write ? command.write.value.length : 0;
	if (valueBytes > sharedWriterBytesMax / 2) return new ByteWriter(valueBytes + 4 * 1024);
	sharedWriter.reset();
	return sharedWriter;
}

function encodeKvWrite(writer: ByteWriter, write: KvWrite): void {
	const secret = "value" in write ? write.secret : undefined;
	const markBit = secret ? secretBit : unmarkBit;
	writer.byte(kvOperations.indexOf(write.operation) | (secret === undefined ? 0 : markBit));
	writer.text(write.operation === "delete-tree" ? write.prefix : write.key);
	if (write.operation === "cas" || write.operation === "delete-cas") writer.number(write.index);
	if (write.operation === "lock" || write.operation === "unlock") writer.text(write.session);
	if (!("value" in write)) return;
	writer.uint64(write.flags);
	writer.bytes(write.value);
}

function decodeKvWrite(reader: ByteReader): KvWrite {
	const code = reader.byte();
	const markBit = code & secretBit || code & unmarkBit;
	const write = decodeKvFields(code - markBit, reader);
	return markBit !== 0 && "value" in write ? { ...write, secret: markBit === secretBit } : write;
}

function decodeKvFields(code: number, reader: ByteReader): KvWrite {
	const operation = kvOperations[code];
	if (operation === undefined) throw newerDataError(`key-value operation ${code}`);

	const key = reader.text();
	switch (operation) {
		case "delete":
			return { operation, key };
		case "delete-tree":
			return { operation, prefix: key };
		case "delete-cas":
			return { operation, key, index: reader.number() };
		case "set":
			return { operation, key, flags: reader.uint64(), value: reader.bytes() };
		case "cas":
			return { operation, key, index: reader.number(), flags: reader.uint64(), value: reader.bytes() };
		case "lock":
		case "unlock":
			return { operation, key, session: reader.text(), flags: reader.uint64(), value: reader.bytes() };
	}
}
