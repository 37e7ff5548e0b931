import { crc32 } from "../../lib/checksum/index.ts";
import { assert } from "../../lib/errors.ts";
import { entrySizeBytesMax } from "./replicated-log.ts";

/**
 * A segment file holds part of the log. It has a header and then entries. All numbers are big-endian.
 *
 * | header (28 bytes) | | entry | |
 * |---|---|---|---|
 * | 8 | `DISCOLOG` | 4 | CRC-32 of all that follows in the entry |
 * | 4 | format version | 4 | length of the command |
 * | 8 | index of the first entry | 8 | term |
 * | 4 | salt | 8 | index |
 * | 4 | CRC-32 of the above | 4 | position in its batch |
 * | | | 1 | type |
 * | | | n | command |
 *
 * The header is synced before the first entry is written. The salt is random, and is the initial value for the CRC-32
 * of each entry. Clients do not know it, so they cannot store a value that would be mistaken for an entry when a
 * damaged file is searched.
 *
 * A batch is a group of entries that were appended and synced together. A crash can damage only the last batch, and the
 * disk may have written that batch's end but not its beginning. An unreadable entry is therefore an unfinished write (a
 * "torn end") if all readable entries after it belong to the same batch, and if its bytes look unfinished
 * (`torn-end.ts`). If an entry of a later batch follows, the file is damaged, because a batch is only written after the
 * previous one was synced.
 */
export const segmentFormatVersion = 1;
export const segmentHeaderBytes = 28;
export const entryHeaderBytes = 29;

const magic = new TextEncoder().encode("DISCOLOG");

/**
 * `command` is applied to the state machine. `leader-began` is a new leader's first entry. `barrier` only waits for the
 * entries before it. `configuration` lists the cluster's servers. `restore` carries part of a snapshot.
 */
export type StoredEntryType = "command" | "leader-began" | "barrier" | "configuration" | "restore";
/** A type is stored as its position in this list. */
const entryTypes: readonly StoredEntryType[] = ["command", "leader-began", "barrier", "configuration", "restore"];

export interface LogEntry {
	readonly type: StoredEntryType;
	readonly term: number;
	readonly index: number;
	readonly command: Uint8Array;
}

export interface SegmentHead {
	readonly firstIndex: number;
	readonly salt: number;
}

export function encodeSegmentHeader({ firstIndex, salt }: SegmentHead): Uint8Array {
	const header = new Uint8Array(segmentHeaderBytes);
	header.set(magic);
	const view = new DataView(header.buffer);
	view.setUint32(8, segmentFormatVersion);
	view.setBigUint64(12, BigInt(firstIndex));
	view.setUint32(20, salt);
	view.setUint32(24, crc32(header.subarray(0, 24)));
	return header;
}

/** Returns the fields of the header, or undefined if it is incomplete or damaged. */
export function decodeSegmentHeader(bytes: Uint8Array): (SegmentHead & { readonly version: number }) | undefined {
	if (bytes.length < segmentHeaderBytes) return undefined;
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	if (magic.some((byte, at) => bytes[at] !== byte)) return undefined;
	if (view.getUint32(24) !== crc32(bytes.subarray(0, 24))) return undefined;
	return { version: view.getUint32(8), firstIndex: Number(view.getBigUint64(12)), salt: view.getUint32(20) };
}

/** Encodes the entries as one batch. */
export function encodeBatch(entries: readonly LogEntry[], salt: number): Uint8Array {
	const sizeBytes = entries.reduce((sum, { command }) => sum + entryHeaderBytes + command.length, 0);
	const bytes = new Uint8Array(sizeBytes);
	const view = new DataView(bytes.buffer);

	let at = 0;
	for (const [batchPosition, { type, term, index, command }] of entries.entries()) {
		assert(command.length <= entrySizeBytesMax, "every entry is within the size limit");
		const end = at + entryHeaderBytes + command.length;
		view.setUint32(at + 4, command.length);
		view.setBigUint64(at + 8, BigInt(term));
		view.setBigUint64(at + 16, BigInt(index));
		view.setUint32(at + 24, batchPosition);
		bytes[at + 28] = entryTypes.indexOf(type);
		bytes.set(command, at + entryHeaderBytes);
		view.setUint32(at, crc32(bytes.subarray(at + 4, end), salt));
		at = end;
	}

	return bytes;
}

export interface StoredEntry extends LogEntry {
	readonly batchPosition: number;
	/** The offset in the file at which the entry ends. */
	readonly endOffset: number;
}

/** Returns fields of the entry's header without checking them. The header must be within `bytes`. */
export function readEntryHeader(
	bytes: Uint8Array,
	offset: number,
): { readonly length: number; readonly index: number } {
	const view = new DataView(bytes.buffer, bytes.byteOffset + offset);
	return { length: view.getUint32(4), index: Number(view.getBigUint64(16)) };
}

/**
 * Returns the entry at `offset`, or undefined if it is incomplete or damaged. Its command shares memory with `bytes`.
 */
export function decodeEntry(bytes: Uint8Array, offset: number, salt: number): StoredEntry | undefined {
	if (offset + entryHeaderBytes > bytes.length) return undefined;
	const view = new DataView(bytes.buffer, bytes.byteOffset + offset);
	const length = view.getUint32(4);
	const endOffset = offset + entryHeaderBytes + length;
	if (length > entrySizeBytesMax || endOffset > bytes.length) return undefined;

	if (view.getUint32(0) !== crc32(bytes.subarray(offset + 4, endOffset), salt)) return undefined;
	const type = entryTypes[bytes[offset + 28] as number];
	if (type === undefined) return undefined;

	return {
		type,
		term: Number(view.getBigUint64(8)),
		index: Number(view.getBigUint64(16)),
		batchPosition: view.getUint32(24),
		command: bytes.subarray(offset + entryHeaderBytes, endOffset),
		endOffset,
	};
}
