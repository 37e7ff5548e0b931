import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { decodeSnapshot } from "../fsm/index.ts";
import { type ArchiveHead, computeStateOffset, encodeStreamedArchive } from "./archive.ts";

/** Size of the pieces that are read from files. Decoding one takes a few milliseconds. */
const pieceBytes = 256 * 1024;

/**
 * Writes a snapshot file, then reads it back to verify it. The state is first written to the file `scratch`, because an
 * archive stores the size before the content, and a server may not have enough memory for a second copy of its state.
 *
 * `reserve` is called with the size of each piece before it is written. After a failure, the caller must remove both
 * files. Fails with `SNAPSHOT_INVALID`, a disk error, or an error from `reserve`.
 */
export async function writeBackupFile(
	{ path, scratch }: { readonly path: string; readonly scratch: string },
	{ head, state }: { readonly head: ArchiveHead; readonly state: Iterable<Uint8Array> },
	reserve: (sizeBytes: number) => Promise<void>,
): Promise<void> {
	const digest = await writePieces(scratch, state, { reserve, shouldSync: false });
	const archive = encodeStreamedArchive(head, {
		...digest,
		pieces: createReadStream(scratch, { highWaterMark: pieceBytes }),
	});
	await writePieces(path, archive, { reserve, shouldSync: true });
	await verifyBackupFile(path, head, digest);
}

interface Digest {
	readonly sizeBytes: number;
	readonly sha256: string;
}

/**
 * Writes the pieces to a new file, and returns their total size and checksum. `shouldSync` flushes the file to disk.
 */
async function writePieces(
	path: string,
	pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
	{ reserve, shouldSync }: { readonly reserve: (sizeBytes: number) => Promise<void>; readonly shouldSync: boolean },
): Promise<Digest> {
	const file = await open(path, "wx", 0o600);
	const hash = createHash("sha256");
	let sizeBytes = 0;

	try {
		for await (const piece of pieces) {
			await reserve(piece.length);
			hash.update(piece);
			sizeBytes += piece.length;
			await file.writeFile(piece);
		}
		if (shouldSync) await file.sync();
	} finally {
		await file.close();
	}

	return { sizeBytes, sha256: hash.digest("hex") };
}

/**
 * Unpacks a backup file, decodes every record, and checks that the state matches what was written. Fails with
 * `SNAPSHOT_INVALID`.
 */
export async function verifyBackupFile(path: string, head: ArchiveHead, { sizeBytes, sha256 }: Digest): Promise<void> {
	const hash = createHash("sha256");
	const stateOffset = computeStateOffset(head, sizeBytes);

	/** Yields only the bytes of `state.bin`, and hashes them along the way. */
	async function* state(): AsyncGenerator<Uint8Array> {
		// The callback can ignore errors, because an error in either stream also makes the loop below throw.
		const unpacked = pipeline(createReadStream(path), createGunzip({ chunkSize: pieceBytes }), () => {});
		let offset = 0;
		for await (const piece of unpacked as AsyncIterable<Uint8Array>) {
			const part = piece.subarray(Math.max(0, stateOffset - offset), Math.max(0, stateOffset + sizeBytes - offset));
			offset += piece.length;
			hash.update(part);
			yield part;
		}
	}

	try {
		// The records are discarded, because the goal is only to check that they can be decoded.
		await decodeSnapshot(state(), { add() {}, finish() {} });
	} catch (error) {
		throw new DiscoError("SNAPSHOT_INVALID", `${path} cannot be read back: ${errorMessage(error)}`, { cause: error });
	}

	if (hash.digest("hex") !== sha256)
		throw new DiscoError("SNAPSHOT_INVALID", `${path} does not contain what was written; check the disk`);
}
