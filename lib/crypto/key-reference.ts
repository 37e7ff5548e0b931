import { createHash } from "node:crypto";

const referenceMarker = 0x72;
const referenceBytes = 33;

/**
 * Returns an identifier for a secret key that does not reveal the key. A reference cannot be mistaken for a key,
 * because no key has the same length.
 */
export function keyReference(key: Uint8Array): Uint8Array {
	return Uint8Array.of(referenceMarker, ...createHash("sha256").update("disco gossip key").update(key).digest());
}

export function isKeyReference(bytes: Uint8Array): boolean {
	return bytes.length === referenceBytes && bytes[0] === referenceMarker;
}
