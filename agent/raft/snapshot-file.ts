import { crc32 } from "../../lib/checksum/index.ts";
import type { Disk } from "../../lib/env/index.ts";
import type { Position } from "./core/index.ts";
import { logCorrupt, unknownFormat } from "./segment-scan.ts";

/**
 * A snapshot file starts with a header: `DISCSNAP`, the format version (4 bytes), the index (8), the term (8), and a
 * CRC-32 of these (4). The state follows in pieces, each preceded by a frame with its length (4) and CRC-32 (4). A
 * final frame has length 0, and its CRC-32 covers the CRC-32s of all pieces, so that a missing piece is detected.
 */
const snapshotFormatVersion = 1;
const headerBytes = 32;
const frameBytes = 8;
const magic = new TextEncoder().encode("DISCSNAP");

/**
 * Writes a snapshot of the entries up to `head`. The pieces are written to a temporary file, which is synced and
 * renamed, so that a crash leaves either the whole snapshot or none.
 */
export async function writeSnapshot(
	disk: Disk,
	path: string,
	head: Position,
	pieces: Iterable<Uint8Array>,
): Promise<{ readonly sizeBytes: number }> {
	const temporary = `${path}.tmp`;
	await disk.remove(temporary);
	const file = await disk.openAppend(temporary);

	try {
		await file.append([encodeHead(head)]);
		const checksums = new ChecksumOfChecksums();
		for (const piece of pieces) {
			if (piece.length === 0) continue;
			const checksum = crc32(piece);
			checksums.add(checksum);
			// The event loop runs other tasks while this waits for the disk, so a large snapshot does not block it.
			await file.append([encodeFrame(piece.length, checksum), piece]);
		}

		await file.append([encodeFrame(0, checksums.value)]);
		await file.sync();
		await file.close();
	} catch (error) {
		await file.close();
		// Remove the partial file immediately, because if the disk is full, the log needs the space. If the removal fails,
		// the next startup removes the file.
		await disk.remove(temporary).catch(() => undefined);
		throw error;
	}

	await disk.rename(temporary, path);
	return { sizeBytes: file.sizeBytes };
}

/**
 * Reads a snapshot and verifies all of it before returning anything. Returns undefined if the file does not exist.
 * Fails with `LOG_CORRUPT` or `LOG_FORMAT_UNKNOWN`.
 */
export async function readSnapshot(
	disk: Disk,
	path: string,
): Promise<{ readonly head: Position; readonly pieces: readonly Uint8Array[] } | undefined> {
	const bytes = await disk.read(path);
	if (bytes === undefined) return undefined;

	const head = decodeHead(bytes, path);
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const checksums = new ChecksumOfChecksums();
	const pieces: Uint8Array[] = [];
	let offset = headerBytes;

	for (;;) {
		if (offset + frameBytes > bytes.length) throw logCorrupt(path, offset, "the snapshot is truncated");
		const length = view.getUint32(offset);
		const checksum = view.getUint32(offset + 4);
		if (length === 0) {
			if (checksum !== checksums.value) throw logCorrupt(path, offset, "pieces of the snapshot are missing");
			return { head, pieces };
		}

		const piece = bytes.subarray(offset + frameBytes, offset + frameBytes + length);
		if (piece.length < length || crc32(piece) !== checksum) throw logCorrupt(path, offset, "the snapshot is damaged");
		checksums.add(checksum);
		pieces.push(piece);
		offset += frameBytes + length;
	}
}

class ChecksumOfChecksums {
	value = 0;

	add(checksum: number): void {
		const bytes = new Uint8Array(4);
		new DataView(bytes.buffer).setUint32(0, checksum);
		this.value = crc32(bytes, this.value);
	}
}

function encodeHead({ index, term }: Position): Uint8Array {
	const bytes = new Uint8Array(headerBytes);
	bytes.set(magic);
	const view = new DataView(bytes.buffer);
	view.setUint32(8, snapshotFormatVersion);
	view.setBigUint64(12, BigInt(index));
	view.setBigUint64(20, BigInt(term));
	view.setUint32(28, crc32(bytes.subarray(0, 28)));
	return bytes;
}

function decodeHead(bytes: Uint8Array, path: string): Position {
	if (bytes.length < headerBytes || magic.some((byte, at) => bytes[at] !== byte))
		throw logCorrupt(path, 0, "this is not a snapshot");

	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	if (view.getUint32(28) !== crc32(bytes.subarray(0, 28)))
		throw logCorrupt(path, 0, "the snapshot's header is damaged");
	const version = view.getUint32(8);
	if (version !== snapshotFormatVersion) throw unknownFormat(path, version, snapshotFormatVersion);
	return { index: Number(view.getBigUint64(12)), term: Number(view.getBigUint64(20)) };
}

function encodeFrame(length: number, checksum: number): Uint8Array {
	const bytes = new Uint8Array(frameBytes);
	const view = new DataView(bytes.buffer);
	view.setUint32(0, length);
	view.setUint32(4, checksum);
	return bytes;
}
