import { crc32 } from "../../lib/checksum/index.ts";
import { entrySizeBytesMax } from "./replicated-log.ts";
import { decodeEntry, entryHeaderBytes, readEntryHeader, type StoredEntry } from "./segment-format.ts";

/**
 * The first unreadable entry in the last segment of the log.
 *
 * There are two possible causes, which the functions in this file tell apart. Either a crash interrupted the last write
 * (a "torn end"); that write was never confirmed to a client, so it can be removed. Or the entry was damaged after it
 * had been synced; removing it could then lose confirmed writes, so the server must not start.
 *
 * An entry's header holds a CRC-32 (at offset 0), the command's length (4), the term (8), the index (16) and the
 * entry's position in its batch (24), all big-endian. A batch is a group of entries that were synced together.
 */
export interface UnreadableEntry {
	readonly offset: number;
	/** The index that the entry should have. */
	readonly index: number;
	/** The segment's initial value for the CRC-32 of its entries. */
	readonly salt: number;
}

/**
 * The smallest unit that a drive writes. After a power failure, each sector of an unsynced write is either complete or
 * all zeros.
 */
const sectorBytes = 512;
/**
 * A segment has fewer bytes than this, so the indexes of two of its entries cannot be further apart. Bytes that claim a
 * more distant index are not a real entry.
 */
const indexDistanceMax = 2 ** 32;
/**
 * The search for later entries pauses after it has checksummed about this many bytes, so that it does not block the
 * event loop.
 */
const bytesBetweenPauses = 4 * 1024 * 1024;
/**
 * The fixed cost of decoding one candidate entry, expressed in bytes. It is added to the candidate's length, so that
 * many short candidates also lead to a pause.
 */
const candidateOverheadBytes = 1024;
/**
 * The size of the largest entry that `hasFlippedBit` examines. It computes one checksum per bit, so its time grows with
 * the square of the size. More bits also make it more likely that a checksum matches by accident.
 */
const bitFlipSearchBytesMax = 1024;

/**
 * Returns true if an entry from a later batch follows the unreadable one. Such an entry was written after the
 * unreadable one was synced, so the file is damaged.
 *
 * The length of the unreadable entry cannot be trusted, so every later offset is tried as the start of an entry. This
 * can be slow, because a stored value may contain many byte sequences that look like the header of a long entry. The
 * generator therefore yields whenever the caller should pause.
 */
export function* laterBatchFollows(
	bytes: Uint8Array,
	{ offset: startOffset, index, salt }: UnreadableEntry,
): Generator<undefined, boolean, undefined> {
	const lastOffset = Math.min(bytes.length - entryHeaderBytes, findEndOfData(bytes));
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	let bytesSincePause = 0;

	for (let offset = startOffset; offset <= lastOffset; offset++) {
		if (!mayBeEntry(bytes, offset)) continue;

		const candidateIndex = view.getUint32(offset + 16) * 2 ** 32 + view.getUint32(offset + 20);
		const distance = candidateIndex - index;
		if (distance <= 0 || distance > indexDistanceMax) continue;

		const candidateLength = Math.min(view.getUint32(offset + 4), bytes.length - offset);
		bytesSincePause += candidateOverheadBytes + candidateLength;
		if (bytesSincePause > bytesBetweenPauses) {
			bytesSincePause = 0;
			yield;
		}

		const entry = decodeEntry(bytes, offset, salt);
		if (entry !== undefined && firstIndexOfBatch(entry) > index) return true;
	}

	return false;
}

/**
 * Returns the offset at which the trailing zeros begin. `AppendFile.appendSynced` pads the file with zeros, and no
 * entry can start there.
 */
function findEndOfData(bytes: Uint8Array): number {
	let end = bytes.length;
	while (end > 0 && bytes[end - 1] === 0) end--;
	return end;
}

/**
 * Returns false if no entry can start at this offset, which rules out most offsets without a checksum. The length,
 * term, index and batch position of a real entry are small enough that the first byte of each is zero.
 */
function mayBeEntry(bytes: Uint8Array, offset: number): boolean {
	return bytes[offset + 4] === 0 && bytes[offset + 8] === 0 && bytes[offset + 16] === 0 && bytes[offset + 24] === 0;
}

function firstIndexOfBatch(entry: StoredEntry): number {
	return entry.index - entry.batchPosition;
}

/**
 * Returns whether a power failure or a full disk could have left the entry in this state: either the file ends inside
 * the entry, or one of its sectors was never written and is all zeros. If neither applies, the entry was once intact
 * and clients may rely on it, so it must not be discarded as an unfinished write.
 */
export function mayBeUnfinished(bytes: Uint8Array, { offset, index, salt }: UnreadableEntry): boolean {
	const headerEnd = offset + entryHeaderBytes;
	if (headerEnd > bytes.length || hasZeroedSector(bytes, offset, headerEnd)) return true;

	// The header was written completely, so it must be correct. If it is not, it was damaged later.
	const header = readEntryHeader(bytes, offset);
	if (header.index !== index || header.length > entrySizeBytesMax || hasFlippedLengthBit(bytes, offset, salt))
		return false;

	const end = headerEnd + header.length;
	const isCutOff = end > bytes.length;
	if (isCutOff) return true;

	// An all-zero sector indicates an unfinished write, unless a single flipped bit elsewhere explains the bad checksum.
	return hasZeroedSector(bytes, offset, end) && !hasFlippedBit(bytes, offset, end, salt);
}

/**
 * Returns whether any sector that overlaps the range from `from` to `to` is all zeros. In the first sector, the bytes
 * before `from` are ignored, because they belong to earlier entries.
 */
function hasZeroedSector(bytes: Uint8Array, from: number, to: number): boolean {
	for (let begin = from; begin < to; begin = nextSectorOffset(begin))
		if (bytes.subarray(begin, nextSectorOffset(begin)).every((byte) => byte === 0)) return true;
	return false;
}

function nextSectorOffset(offset: number): number {
	return (Math.floor(offset / sectorBytes) + 1) * sectorBytes;
}

/**
 * Returns whether flipping a single bit makes the entry's checksum match. If so, the entry was written completely and
 * damaged later, and its all-zero sectors are real data. That is common, because many commands end with zeros, and
 * those may be the only bytes of the entry in its last sector.
 */
function hasFlippedBit(bytes: Uint8Array, offset: number, end: number, salt: number): boolean {
	if (end - offset > bitFlipSearchBytesMax) return false;

	const copy = bytes.slice(offset, end);
	for (const [position, byte] of copy.entries()) {
		const sectorBegin = Math.max(offset, nextSectorOffset(offset + position) - sectorBytes);
		// Do not flip bits in an all-zero sector. A match there could also mean that the sector was never written.
		if (hasZeroedSector(bytes, sectorBegin, sectorBegin + 1)) continue;

		for (let bit = 0; bit < 8; bit++) {
			copy[position] = byte ^ (1 << bit);
			if (decodeEntry(copy, 0, salt) !== undefined) return true;
		}
		copy[position] = byte;
	}
	return false;
}

/**
 * Returns whether the entry is intact except for one flipped bit in its length field. Such damage can make the entry
 * seem to extend beyond the end of the file, so it would otherwise be mistaken for an unfinished write.
 */
function hasFlippedLengthBit(bytes: Uint8Array, offset: number, salt: number): boolean {
	const view = new DataView(bytes.buffer, bytes.byteOffset + offset);
	const storedLength = view.getUint32(4);

	for (let bit = 0; bit < 32; bit++) {
		const length = (storedLength ^ (1 << bit)) >>> 0;
		const end = offset + entryHeaderBytes + length;
		if (end > bytes.length) continue;

		const copy = bytes.slice(offset + 4, end);
		new DataView(copy.buffer).setUint32(0, length);
		if (view.getUint32(0) === crc32(copy, salt)) return true;
	}
	return false;
}
