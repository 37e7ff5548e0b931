/**
 * A file of V8's compiled functions starts with a header of this size. The header holds a checksum, padded with zeros
 * so that V8's data is aligned to eight bytes.
 */
const headerBytes = 8;

/**
 * The seed of the checksum, which identifies the Node build. A file from another build then fails the check. That is
 * necessary because compiled functions can be incompatible even between builds with the same V8 version.
 */
const buildSeed = checksum(
	new TextEncoder().encode([process.platform, process.arch, ...Object.values(process.versions)].join()),
	0,
);

/** Adds the checksum header to compiled functions, so that they can be written to a file. */
export function packCompiled(compiled: Buffer): Buffer {
	const header = Buffer.alloc(headerBytes);
	header.writeInt32LE(checksum(compiled));
	return Buffer.concat([header, compiled]);
}

/**
 * Extracts the compiled functions from a stored file. Returns undefined if the file is corrupt or was written by a
 * different Node build. We must check that ourselves, because V8 would run corrupt functions, which then return wrong
 * results or crash the process.
 */
export function unpackCompiled(stored: Buffer): Buffer | undefined {
	const compiled = stored.subarray(headerBytes);
	return compiled.length > 0 && stored.readInt32LE() === checksum(compiled) ? compiled : undefined;
}

/**
 * Computes a simple checksum, similar to FNV-1a but four bytes at a time. Loading `node:zlib` for its checksum would
 * take longer than computing this one.
 */
function checksum(bytes: Uint8Array, seed = buildSeed): number {
	let sum = seed ^ bytes.length;

	const wordCount = bytes.length >>> 2;
	const words = new Int32Array(bytes.buffer, bytes.byteOffset, wordCount);
	for (let at = 0; at < wordCount; at++) {
		sum = Math.imul(sum ^ (words[at] as number), 0x01000193);
		sum ^= sum >>> 15;
	}

	for (let at = wordCount * 4; at < bytes.length; at++) sum = Math.imul(sum ^ (bytes[at] as number), 0x01000193);
	return sum;
}
