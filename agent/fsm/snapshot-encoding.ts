import { concatBytes } from "../../lib/collections/bytes.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { SnapshotRecord, StateRestore, StateSnapshot } from "../state/index.ts";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { newerDataError } from "./newer-data.ts";
import { readRecord, recordTypes, type StoredKind, storedKind, writeRecord } from "./snapshot-records.ts";

/**
 * The first byte of a snapshot. Version 1 had no queries, coordinates, autopilot, key history or session checks. Adding
 * record types or JSON fields needs no new version, because both are safe with an older disco: it rejects unknown
 * record types, and preserves unknown JSON fields.
 */
const formatVersion = 2;
const readableFormatVersions = [1, 2];

/**
 * A snapshot is encoded in pieces, and a piece ends when it reaches this size. Encoding a piece of small keys takes
 * about half a millisecond, so taking a snapshot does not delay requests.
 */
const pieceSizeBytes = 64 * 1024;

const kindByType = new Map<number, StoredKind | "end">(
	Object.entries(recordTypes).map(([kind, type]) => [type, kind as StoredKind | "end"]),
);

/** Encodes a snapshot: the version, then the type, length and content of each record, then an end marker. */
export function* encodeSnapshot(snapshot: StateSnapshot): Generator<Uint8Array> {
	const encoder = new SnapshotEncoder();
	for (const record of snapshot.records) {
		const piece = encoder.add(record);
		if (piece !== undefined) yield piece;
	}
	yield encoder.end();
}

/** Works like `encodeSnapshot`, for callers that produce the records one at a time. */
export class SnapshotEncoder {
	readonly #writer = new ByteWriter(pieceSizeBytes * 2);
	readonly #content = new ByteWriter();

	constructor() {
		this.#writer.byte(formatVersion);
	}

	/** Adds a record. Returns the current piece if it is now full, and undefined otherwise. */
	add(record: SnapshotRecord): Uint8Array | undefined {
		const writer = this.#writer;
		const content = this.#content;
		content.reset();
		writeRecord(content, record);

		writer.byte(recordTypes[storedKind(record)]);
		writer.number(content.length);
		content.copyTo(writer);

		if (writer.length < pieceSizeBytes) return undefined;
		const piece = writer.take();
		writer.reset();
		return piece;
	}

	/** Returns the last piece. */
	end(): Uint8Array {
		this.#writer.byte(recordTypes.end);
		return this.#writer.take();
	}
}

/**
 * Decodes the output of `encodeSnapshot` and adds each record to `restore`. The pieces may be split anywhere. Fails
 * with `SNAPSHOT_INVALID` if the snapshot is truncated, or with `DATA_NEWER` if this version cannot read it. A failure
 * leaves the state unchanged, because the records take effect only when the caller calls `restore.finish`.
 */
export async function decodeSnapshot(
	pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
	restore: StateRestore,
): Promise<void> {
	let buffered: Uint8Array = new Uint8Array(0);
	let hasReadVersion = false;
	let hasReadEnd = false;

	for await (const piece of pieces) {
		buffered = buffered.length === 0 ? piece : concatBytes([buffered, piece]);
		if (!hasReadVersion && buffered.length > 0) {
			if (!readableFormatVersions.includes(buffered[0] as number)) throw unknownVersion(buffered[0]);
			buffered = buffered.subarray(1);
			hasReadVersion = true;
		}

		while (!hasReadEnd) {
			const decoded = decodeFirstRecord(buffered);
			if (decoded === undefined) break;
			buffered = buffered.subarray(decoded.sizeBytes);
			if (decoded.record === undefined) hasReadEnd = true;
			else restore.add(decoded.record);
		}
	}

	if (!hasReadEnd) throw invalidSnapshot("it is truncated");
}

/** Decodes a whole snapshot, record by record. Fails like `decodeSnapshot`. */
export function* decodeSnapshotRecords(state: Uint8Array): Generator<SnapshotRecord> {
	if (!readableFormatVersions.includes(state[0] ?? 0)) throw unknownVersion(state[0]);
	for (let at = 1; ; ) {
		const decoded = decodeFirstRecord(state.subarray(at));
		if (decoded === undefined) throw invalidSnapshot("it is truncated");
		if (decoded.record === undefined) return;
		yield decoded.record;
		at += decoded.sizeBytes;
	}
}

function unknownVersion(version: number | undefined): DiscoError {
	return version === undefined ? invalidSnapshot("it is empty") : newerDataError(`a snapshot of format ${version}`);
}

/**
 * Decodes the first record, or returns undefined if it is still incomplete. For the end marker, `record` is undefined.
 */
function decodeFirstRecord(
	bytes: Uint8Array,
): { readonly sizeBytes: number; readonly record: SnapshotRecord | undefined } | undefined {
	if (bytes.length === 0) return undefined;

	const kind = kindByType.get(bytes[0] as number);
	if (kind === undefined) throw newerDataError(`a snapshot with records of type ${bytes[0]}`);
	if (kind === "end") return { sizeBytes: 1, record: undefined };

	const contentRange = findContentRange(bytes);
	if (contentRange === undefined) return undefined;
	const reader = new ByteReader(bytes.subarray(contentRange.from, contentRange.to));
	return { sizeBytes: contentRange.to, record: decodeRecord(kind, reader) };
}

/** Decodes a record. Any error means that the snapshot is damaged. */
function decodeRecord(kind: StoredKind, reader: ByteReader): SnapshotRecord {
	try {
		return readRecord(kind, reader);
	} catch (error) {
		throw invalidSnapshot(`a record of type ${kind} is damaged: ${errorMessage(error)}`);
	}
}

/** Returns the byte range of the first record's content, or undefined if the record is still incomplete. */
function findContentRange(bytes: Uint8Array): { readonly from: number; readonly to: number } | undefined {
	// The type byte is followed by the content's length as a varint: 7 bits per byte, with the top bit set if more
	// follow.
	let length = 0;
	let scale = 1;
	for (let at = 1; at < bytes.length; at++) {
		const byte = bytes[at] as number;
		length += (byte & 0x7f) * scale;
		scale *= 0x80;
		if (byte >= 0x80) continue;
		const from = at + 1;
		return from + length <= bytes.length ? { from, to: from + length } : undefined;
	}
	return undefined;
}

function invalidSnapshot(why: string): DiscoError {
	return new DiscoError("SNAPSHOT_INVALID", `the state snapshot cannot be read: ${why}`);
}
