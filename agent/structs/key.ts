import { encodeJson } from "../../lib/json/index.ts";
import { bytes, u64, u64Exact } from "../../lib/msgpack/index.ts";
import type { KvRecord } from "../state/index.ts";
import { defineFields, type Form, field, optional, plainForm } from "./fields.ts";
import { boolean, indexFields, text } from "./forms.ts";
import { type RecordJson, recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";

/** A key as it is sent between agents. Null stands for a value that is not part of the message. */
export interface KvEntry extends Omit<KvRecord, "value"> {
	readonly value: Uint8Array | null;
}

const noBytes = new Uint8Array();

/** Responses encode bytes as base64, or as null if there are none. */
const valueForm: Form<Uint8Array | null> = {
	json: (content) => (content === null || content.byteLength === 0 ? null : base64(content)),
	text: encodeValue,
	msgpack: bytes,
};

const keyFields = defineFields<KvEntry>()({
	lockIndex: field("LockIndex", plainForm(u64)),
	key: field("Key", text),
	flags: field("Flags", plainForm(u64Exact)),
	value: field("Value", valueForm),
	session: optional("Session", text),
	...indexFields,
	secret: optional("Secret", boolean as Form<true>, { isNewer: true }),
});

export const keyMsgpack = recordMsgpack<KvEntry>(keyFields);

/**
 * The JSON encoders for keys. `text` is written out by hand instead of being derived from `keyFields`, because keys are
 * encoded more often than anything else and this is 25% faster. Keep the two in sync.
 */
export const keyJson: RecordJson<KvEntry> = {
	...recordJson<KvEntry>(keyFields),
	text({ lockIndex, key, flags, value: content, session, createIndex, modifyIndex, secret }) {
		const sessionField = session === undefined ? "" : `,"Session":${encodeJson(session)}`;
		return (
			`{"LockIndex":${lockIndex},"Key":${encodeJson(key)},"Flags":${flags},"Value":${encodeValue(content)}` +
			`${sessionField},"CreateIndex":${createIndex},"ModifyIndex":${modifyIndex}${secret ? ',"Secret":true' : ""}}`
		);
	},
};

/** Converts a key that another agent has sent into a record. */
export function toKvRecord(entry: KvEntry): KvRecord {
	return { ...entry, value: entry.value ?? noBytes };
}

function encodeValue(content: Uint8Array | null): string {
	return content === null || content.byteLength === 0 ? "null" : `"${base64(content)}"`;
}

function base64(content: Uint8Array): string {
	return Buffer.from(content.buffer, content.byteOffset, content.byteLength).toString("base64");
}
