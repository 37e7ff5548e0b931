import { DiscoError } from "../errors.ts";

/** The number of seconds from the year 1, the epoch of Go's binary time format, to 1970. */
const epochSeconds = 62_135_596_800n;

/**
 * Encodes a time, given in nanoseconds since 1970, in Go's binary format, which Consul sends inside a raw value. The 15
 * bytes are the version (1), the seconds since the year 1, the nanoseconds, and the zone offset (-1 means UTC).
 * `undefined` is Go's zero time.
 */
export function encodeTime(nanoseconds: bigint | undefined): Uint8Array {
	const encoded = new Uint8Array(15);
	const view = new DataView(encoded.buffer);
	view.setUint8(0, 1);
	view.setInt16(13, -1);
	if (nanoseconds === undefined) return encoded;

	// The double modulo keeps the remainder positive for times before 1970.
	const subsecond = ((nanoseconds % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n;
	view.setBigInt64(1, (nanoseconds - subsecond) / 1_000_000_000n + epochSeconds);
	view.setUint32(9, Number(subsecond));
	return encoded;
}

/** Returns the nanoseconds since 1970; undefined for Go's zero time. Fails with `MSGPACK_INVALID`. */
export function decodeTime(encoded: Uint8Array): bigint | undefined {
	if (encoded.length !== 15 || encoded[0] !== 1)
		throw new DiscoError("MSGPACK_INVALID", "malformed time: expected 15 bytes that start with version 1");

	const view = new DataView(encoded.buffer, encoded.byteOffset, encoded.byteLength);
	const seconds = view.getBigInt64(1);
	const nanoseconds = view.getUint32(9);
	return seconds === 0n && nanoseconds === 0
		? undefined
		: (seconds - epochSeconds) * 1_000_000_000n + BigInt(nanoseconds);
}
