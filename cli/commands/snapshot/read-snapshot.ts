import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";

/** The content of `meta.json` in a snapshot's archive. */
export interface SnapshotMeta {
	readonly ID: string;
	/** Size of the state in bytes. */
	readonly Size: number;
	readonly Index: number;
	readonly Term: number;
	readonly Version: number;
}

interface SnapshotFile {
	readonly meta: SnapshotMeta;
	readonly state: Uint8Array;
	/** All files of the archive. One from `disco backup` also has `identity.json`, and may have `profile.json`. */
	readonly files: ReadonlyMap<string, Uint8Array>;
}

/**
 * Limits the unpacked size, because this command unpacks the snapshot in memory. The servers can read larger snapshots,
 * because they unpack them as a stream.
 */
const unpackedBytesMax = 2 * 1024 * 1024 * 1024;

/**
 * Reads a disco or Consul snapshot file, which is a gzipped tar archive of `meta.json`, `state.bin` and their
 * `SHA256SUMS`. Errors: `FILE_UNREADABLE`, and `SNAPSHOT_INVALID` if the file is not a snapshot or a checksum is wrong.
 */
export async function readSnapshot(file: string): Promise<SnapshotFile> {
	const packed = await readFile(file).catch((error: unknown) => {
		throw new DiscoError("FILE_UNREADABLE", `snapshot ${file} cannot be read: ${describeFileError(error)}`);
	});

	const invalidSnapshot = (reason: string) =>
		new DiscoError("SNAPSHOT_INVALID", `${file} is not a snapshot, or it is damaged: ${reason}`);
	const unpacked = await promisify(gunzip)(packed, { maxOutputLength: unpackedBytesMax }).catch((error: unknown) => {
		throw invalidSnapshot(errorCode(error) === "Z_DATA_ERROR" ? "it is not a gzip archive" : errorMessage(error));
	});

	const files = readTarFiles(unpacked);
	const [meta, state, checksums] = ["meta.json", "state.bin", "SHA256SUMS"].map((name) => files.get(name));
	if (meta === undefined || state === undefined || checksums === undefined) {
		throw invalidSnapshot("meta.json, state.bin or SHA256SUMS is missing");
	}

	for (const line of Buffer.from(checksums).toString("utf8").trim().split("\n")) {
		const [expectedChecksum, name = ""] = line.split(/\s+/);
		const content = files.get(name);
		if (content === undefined || createHash("sha256").update(content).digest("hex") !== expectedChecksum) {
			throw invalidSnapshot(`the checksum of ${name} does not match`);
		}
	}

	try {
		return { meta: JSON.parse(Buffer.from(meta).toString("utf8")) as SnapshotMeta, state, files };
	} catch (error) {
		throw invalidSnapshot(`meta.json: ${errorMessage(error)}`);
	}
}

const blockBytes = 512;

/**
 * Returns the files in a POSIX ustar archive. Each file has a header block with its name (at byte 0) and octal size (at
 * byte 124), followed by its content, padded to whole blocks.
 */
function readTarFiles(bytes: Buffer): ReadonlyMap<string, Uint8Array> {
	const files = new Map<string, Uint8Array>();
	for (let offset = 0; offset + blockBytes <= bytes.length && bytes[offset] !== 0; ) {
		const name = bytes.toString("utf8", offset, offset + 100).replace(/\0[\s\S]*$/, "");
		const sizeBytes = Number.parseInt(bytes.toString("latin1", offset + 124, offset + 136).trim(), 8);
		if (!Number.isSafeInteger(sizeBytes)) break;

		const start = offset + blockBytes;
		files.set(name, bytes.subarray(start, start + sizeBytes));
		offset = start + Math.ceil(sizeBytes / blockBytes) * blockBytes;
	}
	return files;
}
