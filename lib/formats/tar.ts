import { assert, DiscoError } from "../errors.ts";

/**
 * The size of a block in a POSIX.1-1988 "ustar" archive. Each file is a header block followed by its content, padded to
 * whole blocks. Two blocks of zeros end the archive.
 */
const blockBytes = 512;

/** The offsets of the fields in a header block. Numbers are stored as octal text. */
const offsets = { name: 0, mode: 100, uid: 108, gid: 116, size: 124, mtime: 136, checksum: 148, type: 156, magic: 257 };

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export interface TarFile {
	readonly name: string;
	readonly pieces: readonly Uint8Array[];
}

/**
 * Yields an archive piece by piece. The files' content is passed through without being copied. Files have mode 0600,
 * user 0 and group 0.
 */
export function* encodeTar(files: readonly TarFile[], modifiedMs: number): Generator<Uint8Array> {
	for (const { name, pieces } of files) {
		const sizeBytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
		const { before, after } = tarFrame(name, sizeBytes, modifiedMs);
		yield before;
		yield* pieces;
		yield after;
	}
	yield new Uint8Array(2 * blockBytes);
}

/**
 * Returns the bytes before and after the content of one file, for a caller that streams the content. A directory's name
 * must end with a slash.
 */
export function tarFrame(name: string, sizeBytes: number, modifiedMs: number, mode = 0o600) {
	return {
		before: encodeHeader(name, sizeBytes, Math.floor(modifiedMs / 1000), mode),
		after: new Uint8Array(paddingSize(sizeBytes)),
	};
}

/**
 * Returns the regular files in an archive by name, and skips other entries. Fails with `SNAPSHOT_INVALID` if a header's
 * checksum is wrong or the archive is truncated.
 */
export function decodeTar(archive: Uint8Array): ReadonlyMap<string, Uint8Array> {
	const files = new Map<string, Uint8Array>();
	for (let at = 0; ; ) {
		const block = archive.subarray(at, at + blockBytes);
		if (block.length < blockBytes) throw invalid("the archive is truncated");
		if (block.every((byte) => byte === 0)) return files;
		if (readOctal(block, offsets.checksum, 8) !== computeChecksum(block))
			throw invalid(`the header at byte ${at} is damaged`);

		const sizeBytes = readOctal(block, offsets.size, 12);
		const from = at + blockBytes;
		if (from + sizeBytes > archive.length) throw invalid("the archive is truncated");

		// A regular file has the type "0", or a zero byte in old archives.
		const type = block[offsets.type];
		const isRegularFile = type === 0 || type === 0x30;
		if (isRegularFile) files.set(readText(block, offsets.name, 100), archive.subarray(from, from + sizeBytes));
		at = from + sizeBytes + paddingSize(sizeBytes);
	}
}

function encodeHeader(name: string, sizeBytes: number, modifiedSeconds: number, mode: number): Uint8Array {
	assert(encoder.encode(name).length <= 100, "the name fits into a tar header");
	const block = new Uint8Array(blockBytes);
	const put = (value: string, at: number) => block.set(encoder.encode(value), at);

	put(name, offsets.name);
	put(`${formatOctal(mode, 7)}\0`, offsets.mode);
	put("0000000\0", offsets.uid);
	put("0000000\0", offsets.gid);
	put(`${formatOctal(sizeBytes, 11)}\0`, offsets.size);
	put(`${formatOctal(modifiedSeconds, 11)}\0`, offsets.mtime);
	// Type 5 is a directory, and type 0 a regular file.
	put(name.endsWith("/") ? "5" : "0", offsets.type);
	put("ustar\u000000", offsets.magic);

	put(`${formatOctal(computeChecksum(block), 6)}\0 `, offsets.checksum);
	return block;
}

/** Returns the sum of the header's bytes, counting the checksum field itself as spaces. */
function computeChecksum(block: Uint8Array): number {
	return block.reduce((sum, byte, at) => sum + (at >= offsets.checksum && at < offsets.type ? 0x20 : byte), 0);
}

function formatOctal(value: number, width: number): string {
	return value.toString(8).padStart(width, "0");
}

function readOctal(block: Uint8Array, from: number, length: number): number {
	const digits = readText(block, from, length).trim();
	if (!/^[0-7]+$/.test(digits)) throw invalid("a number in a header is damaged");
	return Number.parseInt(digits, 8);
}

function readText(block: Uint8Array, from: number, length: number): string {
	const field = block.subarray(from, from + length);
	const end = field.indexOf(0);
	return decoder.decode(end < 0 ? field : field.subarray(0, end));
}

function paddingSize(sizeBytes: number): number {
	return (blockBytes - (sizeBytes % blockBytes)) % blockBytes;
}

function invalid(reason: string): DiscoError {
	return new DiscoError("SNAPSHOT_INVALID", `the snapshot cannot be read: ${reason}`);
}
