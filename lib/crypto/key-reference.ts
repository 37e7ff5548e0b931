import { createHash } from "node:crypto";

/** A reference consists of this marker byte (the letter "r"), followed by a SHA-256 hash. */
const referenceMarker = 0x72;
const referenceBytes = 33;

/**
 * Returns an identifier for a gossip key that does not reveal the key. A reference cannot be mistaken for a key,
 * because it is 33 bytes long and keys have 16, 24 or 32.
 */
export function keyReference(key: Uint8Array): Uint8Array {
	return Uint8Array.of(referenceMarker, ...createHash("sha256").update("disco gossip key").update(key).digest());
}

export function isKeyReference(bytes: Uint8Array): boolean {
	return bytes.length === referenceBytes && bytes[0] === referenceMarker;
}
