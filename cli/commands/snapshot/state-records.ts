import { DiscoError } from "../../../lib/errors.ts";

/**
 * The record names that `inspect` prints, indexed by the type number that precedes each record. agent/fsm defines the
 * numbers, and a test checks that the two agree.
 */
export const recordNames: readonly string[] = [
	"end",
	"indexes",
	"node",
	"service",
	"check",
	"node-indexes",
	"service-index",
	"session",
	"kv",
	"tombstone",
	"query",
	"coordinate",
	"autopilot",
	"kv-history-rule",
	"kv-revision",
	"authority",
	"acl-indexes",
	"acl-policy",
	"acl-role",
	"acl-token",
	"acl-auth-method",
	"acl-binding-rule",
	"membership",
	"join-token",
	"admission",
	"secret-kv",
	"secret-kv-revision",
];

/** One record of a state: its type name, its size including the type and length prefix, and its content. */
export interface StateRecord {
	readonly name: string;
	readonly sizeBytes: number;
	readonly content: Uint8Array;
}

/**
 * Returns whether a snapshot's state was written by disco. A disco state starts with a one-byte format version (1 or
 * 2), whereas Consul's starts with a msgpack header.
 */
export function isDiscoState(state: Uint8Array): boolean {
	return state[0] === 1 || state[0] === 2;
}

/**
 * Yields the records of a disco state in order. After the version byte, each record consists of a type byte, a varint
 * length and the content. Type 0 marks the end. Fails with `SNAPSHOT_INVALID` if the state is truncated.
 */
export function* stateRecords(state: Uint8Array): Generator<StateRecord> {
	let offset = 1;
	while (offset < state.length) {
		const type = state[offset] ?? 0;
		if (type === 0) return;

		const { value: contentBytes, end: contentStart } = readVarint(state, offset + 1);
		const contentEnd = contentStart + contentBytes;
		if (contentEnd > state.length) break;

		const content = state.subarray(contentStart, contentEnd);
		yield { name: recordNames[type] ?? `type ${type}`, sizeBytes: contentEnd - offset, content };
		offset = contentEnd;
	}

	throw new DiscoError("SNAPSHOT_INVALID", "the snapshot's state is truncated");
}

const secretFields: ReadonlySet<string> = new Set(["privateKey", "secretId"]);

/**
 * Decodes a record's content. KV records are binary, and are returned with the API's field names. All other records
 * contain length-prefixed JSON, which is returned as stored, but with private keys and token secrets hidden. A
 * secret key comes without its value.
 */
export function decodeRecord(record: StateRecord): unknown {
	const { name, content } = record;
	if (name.startsWith("secret-")) {
		const fields = decodeRecord({ ...record, name: name.replace("secret-", "") }) as object;
		return { ...fields, Value: null, Secret: true };
	}

	if (name !== "kv" && name !== "kv-revision") {
		const { value: sizeBytes, end } = readVarint(content, 0);
		const text = Buffer.from(content.subarray(end, end + sizeBytes)).toString("utf8");
		return JSON.parse(text, (field, value) => (secretFields.has(field) ? "(hidden)" : value));
	}

	const fields = new FieldReader(content);
	const Key = fields.bytes().toString("utf8");
	if (name === "kv") {
		const [CreateIndex, ModifyIndex, LockIndex] = [fields.number(), fields.number(), fields.number()];
		const Flags = fields.unsigned64();
		const Session = fields.bytes().toString("utf8");
		const Value = fields.bytes().toString("base64");
		return { Key, Flags, Value, ...(Session === "" ? {} : { Session }), CreateIndex, ModifyIndex, LockIndex };
	}

	const [Index, timeMs] = [fields.number(), fields.number()];
	const Author = fields.bytes().toString("utf8");
	const Flags = fields.unsigned64();
	const isDeleted = fields.byte() === 0;
	const Value = isDeleted ? null : fields.bytes().toString("base64");
	return { Key, Index, Time: new Date(timeMs).toISOString(), Author, Flags, Deleted: isDeleted, Value };
}

/** Reads the fields of a record in the order in which agent/fsm writes them. */
class FieldReader {
	readonly #content: Buffer;
	#offset = 0;

	constructor(content: Uint8Array) {
		this.#content = Buffer.from(content.buffer, content.byteOffset, content.byteLength);
	}

	byte(): number {
		return this.#content[this.#offset++] ?? 0;
	}

	number(): number {
		const { value, end } = readVarint(this.#content, this.#offset);
		this.#offset = end;
		return value;
	}

	bytes(): Buffer {
		const sizeBytes = this.number();
		const found = this.#content.subarray(this.#offset, this.#offset + sizeBytes);
		this.#offset += sizeBytes;
		return found;
	}

	unsigned64(): bigint {
		const value = this.#content.readBigUInt64BE(this.#offset);
		this.#offset += 8;
		return value;
	}
}

/** Returns the key of a `kv` record, which is its first field: a length-prefixed string. */
export function readKvKey(content: Uint8Array): string {
	const { value: sizeBytes, end } = readVarint(content, 0);
	return Buffer.from(content.subarray(end, end + sizeBytes)).toString("utf8");
}

/**
 * Reads a varint: seven bits per byte, least significant first. Returns the value and the offset after it. A truncated
 * varint has the value infinity, so that it fails the caller's length check.
 */
function readVarint(bytes: Uint8Array, start: number): { readonly value: number; readonly end: number } {
	let value = 0;
	let scale = 1;
	for (let at = start; at < bytes.length; at++) {
		const octet = bytes[at] ?? 0;
		value += (octet & 0x7f) * scale;
		if (octet < 0x80) return { value, end: at + 1 };
		scale *= 0x80;
	}
	return { value: Number.POSITIVE_INFINITY, end: bytes.length };
}
