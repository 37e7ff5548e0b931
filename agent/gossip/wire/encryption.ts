import { openAesGcm, sealAesGcm } from "../../../lib/crypto/index.ts";
import type { Random } from "../../../lib/env/index.ts";
import type { Keyring } from "./keyring.ts";

/**
 * The sizes of the AES-GCM nonce and tag. An encrypted message consists of a version byte, the nonce, the ciphertext
 * and the tag.
 */
const nonceSizeBytes = 12;
const tagSizeBytes = 16;
/** Number of bytes that encryption adds to a message in format version 1. */
export const encryptionOverheadBytes = 1 + nonceSizeBytes + tagSizeBytes;

/** Encrypts with the primary key, using format version 1, which has no padding. */
export function encrypt(plain: Uint8Array, keyring: Keyring, additionalData: Uint8Array, random: Random): Uint8Array {
	const nonce = random.bytes(nonceSizeBytes);
	const sealed = sealAesGcm(plain, { key: keyring.primary, nonce, additionalData });

	const encrypted = new Uint8Array(1 + nonceSizeBytes + sealed.length);
	encrypted[0] = 1;
	encrypted.set(nonce, 1);
	encrypted.set(sealed, 1 + nonceSizeBytes);
	return encrypted;
}

/**
 * Decrypts a message in format version 0 (padded) or 1 (unpadded), trying each key in turn. Returns undefined if no key
 * works.
 */
export function decrypt(encrypted: Uint8Array, keyring: Keyring, additionalData: Uint8Array): Uint8Array | undefined {
	const version = encrypted[0];
	if ((version !== 0 && version !== 1) || encrypted.length < encryptionOverheadBytes) return undefined;

	const nonce = encrypted.subarray(1, 1 + nonceSizeBytes);
	const sealed = encrypted.subarray(1 + nonceSizeBytes);
	for (const key of keyring.keys) {
		const plain = openAesGcm(sealed, { key, nonce, additionalData });
		if (plain !== undefined) return version === 0 ? withoutPadding(plain) : plain;
	}
	return undefined;
}

/** Removes PKCS7 padding, whose last byte is the number of added bytes. */
function withoutPadding(padded: Uint8Array): Uint8Array | undefined {
	const paddingBytes = padded[padded.length - 1] ?? 0;
	const isValid = paddingBytes > 0 && paddingBytes <= 16 && paddingBytes <= padded.length;
	return isValid ? padded.subarray(0, padded.length - paddingBytes) : undefined;
}

/**
 * The reasons why two members disagree about encryption. A member sends the reason to its peer as text, and the first
 * two are Consul's. Do not reword them: the peer recognizes them, also if it runs another release.
 */
export const encryptionFailures = {
	notConfigured: "Remote state is encrypted and encryption is not configured",
	notEncrypted: "Encryption is configured but remote state is not encrypted",
	/** Only the part that all releases have in common. */
	wrongKey: "none of our keys opens",
} as const;
