import { blake2b } from "@noble/hashes/blake2.js";
import type { Steps } from "../async/steps.ts";

/** Number of bytes that are hashed between two pauses, which takes about a millisecond. */
const stepBytes = 32 * 1024;
const options = { dkLen: 32 };

/**
 * Returns the unkeyed 256-bit BLAKE2b hash (RFC 7693). Node's built-in BLAKE2b always produces 512 bits, which is a
 * different hash.
 */
export function blake2b256(data: Uint8Array): Uint8Array {
	return blake2b(data, options);
}

/** Works like `blake2b256`, but can pause, so that a large input does not block the event loop. */
export function* blake2b256InSteps(data: Uint8Array): Steps<Uint8Array> {
	const hash = blake2b.create(options);
	for (let at = 0; at < data.length; at += stepBytes) {
		if (at > 0) yield;
		hash.update(data.subarray(at, at + stepBytes));
	}
	return hash.digest();
}
