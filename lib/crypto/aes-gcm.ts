import { type CipherGCM, createCipheriv, createDecipheriv, type DecipherGCM } from "node:crypto";
import { concatBytes } from "../collections/bytes.ts";

export interface SealOptions {
	/** 16, 24 or 32 bytes. */
	readonly key: Uint8Array;
	/** 12 bytes. The same nonce must never be used twice with the same key. */
	readonly nonce: Uint8Array;
	/** Data that is not encrypted, but must be the same when the message is opened. */
	readonly additionalData: Uint8Array;
}

const tagSizeBytes = 16;

/** Encrypts data. Returns the ciphertext followed by the 16-byte tag (NIST SP 800-38D), as Go's `cipher.AEAD` does. */
export function sealAesGcm(plaintext: Uint8Array, { key, nonce, additionalData }: SealOptions): Uint8Array {
	const cipher = createCipheriv(algorithm(key), key, nonce) as CipherGCM;
	cipher.setAAD(additionalData);
	return concatBytes([cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
}

/**
 * Decrypts data. Returns undefined if the key, the nonce, the additional data or any byte differs from what was sealed.
 */
export function openAesGcm(sealed: Uint8Array, { key, nonce, additionalData }: SealOptions): Uint8Array | undefined {
	if (sealed.length < tagSizeBytes) return undefined;

	const decipher = createDecipheriv(algorithm(key), key, nonce) as DecipherGCM;
	decipher.setAAD(additionalData);
	decipher.setAuthTag(sealed.subarray(sealed.length - tagSizeBytes));

	try {
		return concatBytes([decipher.update(sealed.subarray(0, sealed.length - tagSizeBytes)), decipher.final()]);
	} catch {
		return undefined;
	}
}

function algorithm(key: Uint8Array): string {
	return `aes-${key.length * 8}-gcm`;
}
