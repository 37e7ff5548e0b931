import { assert, DiscoError } from "../errors.ts";

/** Size of a block in a POSIX.1-1988 "ustar" archive. */
const blockBytes = 512;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export interface TarFile {
	readonly name: string;
	readonly pieces: readonly Uint8Array[];
}

/**
 * Yields the archive piece by piece, passing the given pieces through without copying them. Files have mode 0600, user
 * 0 and group 0.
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
		if (readOctal(block, 148, 8) !== computeChecksum(block)) throw invalid(`the header at byte ${at} is damaged`);

		const sizeBytes = readOctal(block, 124, 12);
		const from = at + blockBytes;
		if (from + sizeBytes > archive.length) throw invalid("the archive is truncated");

		const type = block[156];
		if (type === 0 || type === 0x30) files.set(readText(block, 0, 100), archive.subarray(from, from + sizeBytes));
		at = from + sizeBytes + paddingSize(sizeBytes);
	}
}

function encodeHeader(name: string, sizeBytes: number, modifiedSeconds: number, mode: number): Uint8Array {
	assert(encoder.encode(name).length <= 100, "the name fits into a tar header");
	const block = new Uint8Array(blockBytes);
	const put = (value: string, at: number) => block.set(encoder.encode(value), at);

	put(name, 0);
	put(`${formatOctal(mode, 7)}\0`, 100);
	put("0000000\0", 108);
	put("0000000\0", 116);
	put(`${formatOctal(sizeBytes, 11)}\0`, 124);
	put(`${formatOctal(modifiedSeconds, 11)}\0`, 136);
	put(name.endsWith("/") ? "5" : "0", 156);
	put("ustar\u000000", 257);

	put(`${formatOctal(computeChecksum(block), 6)}\0 `, 148);
	return block;
}

/** Returns the sum of the header's bytes, counting the checksum field itself as spaces. */
function computeChecksum(block: Uint8Array): number {
	return block.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0);
}

function formatOctal(value: number, width: number): string {
	return value.toString(8).padStart(width, "0");
}

function readOctal(block: Uint8Array, from: number, length: number): number {
	const digitsFound = readText(block, from, length).trim();
	if (!/^[0-7]+$/.test(digitsFound)) throw invalid("a number in a header is damaged");
	return Number.parseInt(digitsFound, 8);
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
