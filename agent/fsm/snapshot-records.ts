import type { KvRecord, KvRevision, SessionRecord, SnapshotRecord, StateIndexes } from "../state/index.ts";
import type { ByteReader, ByteWriter } from "./bytes.ts";

/**
 * The kinds under which records are stored. Secrets have their own, so that older versions reject the snapshot instead
 * of serving encrypted values.
 */
export type StoredKind = SnapshotRecord["kind"] | "secret-kv" | "secret-kv-revision";

/** The type number of each kind of snapshot record, which is the record's first byte. Numbers are never reused. */
export const recordTypes = {
	end: 0,
	indexes: 1,
	node: 2,
	service: 3,
	check: 4,
	"node-indexes": 5,
	"service-index": 6,
	session: 7,
	kv: 8,
	tombstone: 9,
	query: 10,
	coordinate: 11,
	autopilot: 12,
	"kv-history-rule": 13,
	"kv-revision": 14,
	authority: 15,
	"acl-indexes": 16,
	"acl-policy": 17,
	"acl-role": 18,
	"acl-token": 19,
	"acl-auth-method": 20,
	"acl-binding-rule": 21,
	membership: 22,
	"join-token": 23,
	admission: 24,
	"secret-kv": 25,
	"secret-kv-revision": 26,
} as const satisfies Readonly<Record<StoredKind | "end", number>>;

/** Returns whether a record is a secret key, or one of its revisions. */
export function isSecretRecord({ kind, value }: SnapshotRecord): boolean {
	return (kind === "kv" || kind === "kv-revision") && value.secret === true;
}

export function storedKind(record: SnapshotRecord): StoredKind {
	if (!isSecretRecord(record)) return record.kind;
	return record.kind === "kv" ? "secret-kv" : "secret-kv-revision";
}

/** Encodes a record. Keys and their revisions use binary fields; all other records use JSON. */
export function writeRecord(writer: ByteWriter, record: SnapshotRecord): void {
	if (record.kind === "kv") writeKv(writer, record.value);
	else if (record.kind === "kv-revision") writeRevision(writer, record.value);
	else writer.text(JSON.stringify(record.value));
}

export function readRecord(kind: StoredKind, reader: ByteReader): SnapshotRecord {
	if (kind === "secret-kv") return { kind: "kv", value: { ...readKv(reader), secret: true } };
	if (kind === "secret-kv-revision") return { kind: "kv-revision", value: { ...readRevision(reader), secret: true } };
	if (kind === "kv") return { kind, value: readKv(reader) };
	if (kind === "kv-revision") return { kind, value: readRevision(reader) };
	return withNewerFields({ kind, value: JSON.parse(reader.text()) } as SnapshotRecord);
}

/** Adds the fields that version 1 snapshots lack: a session's checks and the indexes of newer tables. */
function withNewerFields(record: SnapshotRecord): SnapshotRecord {
	if (record.kind === "session") return { kind: "session", value: completeSession(record.value) };
	if (record.kind !== "indexes") return record;
	const defaults: Pick<StateIndexes, "queries" | "coordinates"> = { queries: 0, coordinates: 0 };
	return { kind: "indexes", value: { ...defaults, ...record.value } };
}

/** Adds empty lists of checks to a session that was written by a version that did not store them. */
export function completeSession<Session extends Partial<SessionRecord>>(
	session: Session,
): Session & Pick<SessionRecord, "nodeChecks" | "serviceChecks"> {
	return { ...session, nodeChecks: session.nodeChecks ?? [], serviceChecks: session.serviceChecks ?? [] };
}

function writeKv(writer: ByteWriter, record: KvRecord): void {
	writer.text(record.key);
	writer.number(record.createIndex);
	writer.number(record.modifyIndex);
	writer.number(record.lockIndex);
	writer.uint64(record.flags);
	writer.text(record.session ?? "");
	writer.bytes(record.value);
}

function readKv(reader: ByteReader): KvRecord {
	const key = reader.text();
	const createIndex = reader.number();
	const modifyIndex = reader.number();
	const lockIndex = reader.number();
	const flags = reader.uint64();
	const session = reader.text();
	const value = reader.bytes();
	return { key, createIndex, modifyIndex, lockIndex, flags, value, ...(session === "" ? {} : { session }) };
}

function writeRevision(writer: ByteWriter, revision: KvRevision): void {
	writer.text(revision.key);
	writer.number(revision.index);
	writer.number(revision.timeMs);
	writer.text(revision.author);
	writer.uint64(revision.flags);
	writer.byte(revision.value === undefined ? 0 : 1);
	if (revision.value !== undefined) writer.bytes(revision.value);

	// The optional fields come last, so that older versions can ignore them.
	const { note = "", replacedAt = 0 } = revision;
	if (note === "" && replacedAt === 0) return;
	writer.text(note);
	writer.number(replacedAt);
}

function readRevision(reader: ByteReader): KvRevision {
	const key = reader.text();
	const index = reader.number();
	const timeMs = reader.number();
	const author = reader.text();
	const flags = reader.uint64();
	const deleted = reader.byte() === 0;
	const revision = { key, index, timeMs, author, flags, ...(deleted ? {} : { value: reader.bytes() }) };

	if (reader.remainingBytes === 0) return revision;
	const note = reader.text();
	const replacedAt = reader.number();
	return Object.assign(revision, note === "" ? {} : { note }, replacedAt === 0 ? {} : { replacedAt });
}
