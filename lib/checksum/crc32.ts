/** Loaded on first use, because most runs need no checksum. An `import * as` would load it at the start. */
let zlib: typeof import("node:zlib") | undefined;

/**
 * Returns the CRC-32 that zlib, PNG and gzip use (polynomial 0xEDB88320). To compute it incrementally, pass the
 * previous result as `previous`.
 */
export function crc32(bytes: Uint8Array, previous = 0): number {
	zlib ??= process.getBuiltinModule("node:zlib");
	return zlib.crc32 === undefined ? crc32FromTable(bytes, previous) : zlib.crc32(bytes, previous);
}

/** Computes the same checksum without `zlib.crc32`, which Node lacks before 20.15 and 22.2. */
export function crc32FromTable(bytes: Uint8Array, previous = 0): number {
	let crc = ~previous;
	for (const byte of bytes) crc = (table[(crc ^ byte) & 0xff] as number) ^ (crc >>> 8);
	return ~crc >>> 0;
}

/** The CRC of each byte value, for processing the input a byte at a time. */
const table = Uint32Array.from({ length: 256 }, (_, byte) => {
	let value = byte;
	for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ 0xedb88320 : value >>> 1;
	return value;
});
