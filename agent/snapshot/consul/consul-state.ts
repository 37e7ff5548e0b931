import { pauseCounter, type Steps } from "../../../lib/async/steps.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { type Codec, Reader, string, struct, u64 } from "../../../lib/msgpack/index.ts";
import { consulRecordNames, consulSkippableBit } from "../../../protocol/consul-records.ts";
import { SnapshotEncoder } from "../../fsm/index.ts";
import { registerRequest, storedRole, storedToken } from "../../rpc/index.ts";
import type { SnapshotRecord } from "../../state/index.ts";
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
	toCoordinateRecords,
	toKvRecord,
	tokenMsgpack,
	toSessionRecord,
	withoutHash,
} from "../../structs/index.ts";
import { toCatalogRecords } from "./catalog-records.ts";
import { IndexRows } from "./index-rows.ts";

type ReadRecords = (reader: Reader) => readonly SnapshotRecord[];

/** Returns a function that decodes one of Consul's records and converts it to disco's records. */
function recordReader<Value>(codec: Codec<Value>, toRecords: (value: Value) => readonly SnapshotRecord[]): ReadRecords {
	return (reader) => toRecords(codec.read(reader));
}

/**
 * Readers for the records that disco can store, keyed by the type byte that precedes each record (Consul 1.10 to 1.21).
 */
const readers: Readonly<Record<number, ReadRecords>> = {
	0: recordReader(registerRequest, toCatalogRecords),
	2: recordReader(keyMsgpack, (entry) => [{ kind: "kv", value: toKvRecord(entry) }]),
	3: recordReader(sessionMsgpack, (message) => [{ kind: "session", value: toSessionRecord(message) }]),
	5: recordReader(keyMsgpack, ({ key, modifyIndex }) => {
		return [{ kind: "tombstone", value: { key, index: modifyIndex } }];
	}),
	6: recordReader(coordinatesMsgpack, (messages) =>
		toCoordinateRecords(messages).map((value) => ({ kind: "coordinate", value })),
	),
	7: recordReader(queryMsgpack, (value) => [{ kind: "query", value }]),
	9: recordReader(autopilotMsgpack, (value) => [{ kind: "autopilot", value }]),
	17: recordReader(tokenMsgpack, (token) => {
		// Skip legacy tokens from before Consul 1.4, which have no accessor ID.
		return token.accessorId === "" ? [] : [{ kind: "acl-token", value: storedToken(token) }];
	}),
	19: recordReader(policyMsgpack, (policy) => [{ kind: "acl-policy", value: withoutHash(policy) }]),
	23: recordReader(roleMsgpack, (role) => [{ kind: "acl-role", value: storedRole(role) }]),
	25: recordReader(bindingRuleMsgpack, (rule) => [{ kind: "acl-binding-rule", value: rule }]),
	27: recordReader(authMethodMsgpack, (method) => [{ kind: "acl-auth-method", value: method }]),
};

/**
 * Consul's state consists of this header, followed by the records. Each record is a type byte and a MessagePack value.
 */
const header = struct({ LastIndex: u64 });
/** The type byte of an index row, which holds the index of the last change to a table, node or service. */
const indexType = 16;
const indexRow = struct({ Key: string, Value: u64 });

/**
 * Returns whether a snapshot's state was written by Consul. Consul's state begins with a MessagePack map, and disco's
 * never does.
 */
export function isConsulState(state: Uint8Array): boolean {
	// The first byte of a small MessagePack map is 0x80 to 0x8f.
	return ((state[0] ?? 0) & 0xf0) === 0x80;
}

/** Number of bytes that are converted or skipped between two pauses. */
const stepBytes = 256 * 1024;

/**
 * Converts the state of a Consul snapshot to disco's records, and passes them to `add`. Record types that disco does
 * not support are counted in `skipped`. Fails with `SNAPSHOT_INVALID`.
 */
export function* convertConsulState(
	state: Uint8Array,
	skipped: Map<string, number>,
	add: (record: SnapshotRecord) => void,
): Steps<void> {
	const isPauseDue = pauseCounter();
	let nextPauseOffset = stepBytes;

	const reader = new Reader(state);
	const { LastIndex: lastIndex } = header.read(reader);
	const indexes = new IndexRows(lastIndex);
	/** The number of skipped records of each type. */
	const skippedByType = new Map<number, number>();

	while (reader.leftBytes > 0) {
		const recordOffset = reader.offset;
		if (isPauseDue() || recordOffset >= nextPauseOffset) {
			nextPauseOffset = recordOffset + stepBytes;
			yield;
		}

		// Clear the flag bit that marks a record as safe to skip, because it is not part of the type.
		const recordType = reader.byte() & ~consulSkippableBit;
		try {
			const readRecords = readers[recordType];
			if (recordType === indexType) indexes.add(indexRow.read(reader));
			else if (readRecords === undefined) {
				yield* reader.skipInSteps();
				skippedByType.set(recordType, (skippedByType.get(recordType) ?? 0) + 1);
			} else {
				for (const record of readRecords(reader)) {
					indexes.track(record);
					add(record);
					if (isPauseDue()) yield;
				}
			}
		} catch (error) {
			const name = recordTypeName(recordType);
			throw new DiscoError(
				"SNAPSHOT_INVALID",
				`the snapshot cannot be read: record ${name} at byte ${recordOffset}: ${errorMessage(error)}`,
			);
		}
	}

	for (const [recordType, count] of skippedByType) {
		const name = recordTypeName(recordType);
		skipped.set(name, (skipped.get(name) ?? 0) + count);
	}

	for (const record of indexes.records()) {
		add(record);
		if (isPauseDue()) yield;
	}
}

/** Works like `convertConsulState`, but returns the encoded pieces of a disco snapshot. */
export function* encodeConsulState(state: Uint8Array, skipped: Map<string, number>): Steps<Uint8Array[]> {
	const encoder = new SnapshotEncoder();
	const pieces: Uint8Array[] = [];
	yield* convertConsulState(state, skipped, (record) => {
		const piece = encoder.add(record);
		if (piece !== undefined) pieces.push(piece);
	});
	return [...pieces, encoder.end()];
}

function recordTypeName(type: number): string {
	return consulRecordNames[type] ?? `type ${type}`;
}
