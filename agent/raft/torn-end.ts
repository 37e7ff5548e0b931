import { crc32 } from "../../lib/checksum/index.ts";
import { entrySizeBytesMax } from "./replicated-log.ts";
import { decodeEntry, entryHeaderBytes, readEntryHeader, type StoredEntry } from "./segment-format.ts";

/** The position of the first unreadable entry in a segment. */
export interface Unreadable {
	readonly offset: number;
	/** The index that the entry should have. */
	readonly index: number;
	readonly salt: number;
}

/**
 * The smallest unit that a drive writes. After a power failure, each sector of an unsynced write is either complete or
 * all zeros.
 */
const sectorBytes = 512;
/**
 * An upper bound on the index distance between two entries in one segment; a segment does not even have this many
 * bytes.
 */
const distanceMax = 2 ** 32;
/** The number of bytes to checksum between two pauses. Each attempt counts as at least `attemptBytes`. */
const bytesPerPart = 4 * 1024 * 1024;
const attemptBytes = 1024;
/**
 * The largest entry that is searched for a flipped bit. The search time grows with the square of the size, and the risk
 * of a false match grows with the size.
 */
const searchedBytesMax = 1024;

/**
 * Returns true if an entry from a later batch follows the unreadable one. Such an entry was written after the
 * unreadable one was synced, so the file is damaged. Yields periodically, because a stored value can contain many byte
 * sequences that look like the start of a long entry.
 */
export function* laterBatchFollows(
	bytes: Uint8Array,
	{ offset: from, index, salt }: Unreadable,
): Generator<undefined, boolean, undefined> {
	const end = Math.min(bytes.length - entryHeaderBytes, endOfData(bytes));
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	let checkedBytes = 0;

	for (let offset = from; offset <= end; offset++) {
		if (!mayBeEntry(bytes, offset)) continue;
		const distance = view.getUint32(offset + 16) * 2 ** 32 + view.getUint32(offset + 20) - index;
		if (distance <= 0 || distance > distanceMax) continue;

		checkedBytes += attemptBytes + Math.min(view.getUint32(offset + 4), bytes.length - offset);
		if (checkedBytes > bytesPerPart) {
			checkedBytes = 0;
			yield;
		}

		const entry = decodeEntry(bytes, offset, salt);
		if (entry !== undefined && firstIndexOfBatch(entry) > index) return true;
	}

	return false;
}

/** Returns the offset of the zero padding that `AppendFile.appendSynced` leaves at the end of the file. */
function endOfData(bytes: Uint8Array): number {
	let end = bytes.length;
	while (end > 0 && bytes[end - 1] === 0) end--;
	return end;
}

/** Quickly excludes most offsets: in a real entry, the highest bytes of length, term, index and position are zero. */
function mayBeEntry(bytes: Uint8Array, offset: number): boolean {
	return bytes[offset + 4] === 0 && bytes[offset + 8] === 0 && bytes[offset + 16] === 0 && bytes[offset + 24] === 0;
}

function firstIndexOfBatch(entry: StoredEntry): number {
	return entry.index - entry.batchPosition;
}

/**
 * Returns whether a power failure or a full disk could have left the entry in this state: either the file or its data
 * ends inside the entry, or one of its sectors was never written and is all zeros. Otherwise the entry was once intact
 * and clients may rely on it, so it must not be discarded as an unfinished write.
 */
export function mayBeUnfinished(bytes: Uint8Array, { offset, index, salt }: Unreadable): boolean {
	const headerEnd = offset + entryHeaderBytes;
	if (headerEnd > bytes.length || hasEmptySector(bytes, offset, headerEnd)) return true;

	const header = readEntryHeader(bytes, offset);
	if (header.index !== index || header.length > entrySizeBytesMax || hasWrongLength(bytes, offset, salt)) return false;

	const end = headerEnd + header.length;
	return end > bytes.length || (hasEmptySector(bytes, offset, end) && !hasFlippedBit(bytes, offset, end, salt));
}

/**
 * Returns whether any sector between two offsets is all zeros. Bytes before `from` are ignored, because the write began
 * there.
 */
function hasEmptySector(bytes: Uint8Array, from: number, to: number): boolean {
	for (let begin = from; begin < to; begin = nextSector(begin))
		if (bytes.subarray(begin, nextSector(begin)).every((byte) => byte === 0)) return true;
	return false;
}

function nextSector(offset: number): number {
	return (Math.floor(offset / sectorBytes) + 1) * sectorBytes;
}

/**
 * Returns whether the entry is intact except for one flipped bit in a sector that was written. In that case its empty
 * sectors are not gaps: many commands end with zeros, which may be all that falls into their last sector.
 */
function hasFlippedBit(bytes: Uint8Array, offset: number, end: number, salt: number): boolean {
	if (end - offset > searchedBytesMax) return false;

	const copy = bytes.slice(offset, end);
	for (const [at, byte] of copy.entries()) {
		const sectorBegin = Math.max(offset, nextSector(offset + at) - sectorBytes);
		if (hasEmptySector(bytes, sectorBegin, sectorBegin + 1)) continue;

		for (let bit = 0; bit < 8; bit++) {
			copy[at] = byte ^ (1 << bit);
			if (decodeEntry(copy, 0, salt) !== undefined) return true;
		}
		copy[at] = byte;
	}
	return false;
}

/**
 * Returns whether the entry is intact except for one flipped bit in its length, which makes the file look truncated.
 */
function hasWrongLength(bytes: Uint8Array, offset: number, salt: number): boolean {
	const view = new DataView(bytes.buffer, bytes.byteOffset + offset);
	const stored = view.getUint32(4);
	for (let bit = 0; bit < 32; bit++) {
		const length = (stored ^ (1 << bit)) >>> 0;
		const end = offset + entryHeaderBytes + length;
		if (end > bytes.length) continue;

		const copy = bytes.slice(offset + 4, end);
		new DataView(copy.buffer).setUint32(0, length);
		if (view.getUint32(0) === crc32(copy, salt)) return true;
	}
	return false;
}
