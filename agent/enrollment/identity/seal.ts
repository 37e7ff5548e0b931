import {
	createCipheriv,
	createDecipheriv,
	createPrivateKey,
	createPublicKey,
	diffieHellman,
	generateKeyPairSync,
	hkdfSync,
	type KeyObject,
	randomBytes,
} from "node:crypto";
import { DiscoError } from "../../../lib/errors.ts";

const algorithm = "aes-256-gcm";
const nonceBytes = 12;
const tagBytes = 16;

/** Returns a new key for `seal`, in base64. */
export function createSealKey(): string {
	return randomBytes(32).toString("base64");
}

/**
 * Encrypts a string with AES-256-GCM, so that a snapshot of the state alone does not reveal it. The result is the
 * nonce, the authentication tag and the ciphertext, in base64.
 */
export function seal(text: string, key: string): string {
	const nonce = randomBytes(nonceBytes);
	const cipher = createCipheriv(algorithm, Buffer.from(key, "base64"), nonce);
	const sealed = Buffer.concat([cipher.update(text, "utf8"), cipher.final()]);
	return Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString("base64");
}

/** Decrypts the output of `seal`. Fails with `SEAL_BROKEN` if the key is wrong or the data was modified. */
export function unseal(sealed: string, key: string): string {
	const bytes = Buffer.from(sealed, "base64");
	try {
		const decipher = createDecipheriv(algorithm, Buffer.from(key, "base64"), bytes.subarray(0, nonceBytes));
		decipher.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
		return decipher.update(bytes.subarray(nonceBytes + tagBytes), undefined, "utf8") + decipher.final("utf8");
	} catch (error) {
		throw sealBrokenError(error);
	}
}

/**
 * Encrypts a string so that only the agent with this public key (P-256, PEM) can read it. Each string gets its own key,
 * derived by ECDH from an ephemeral key pair and the agent's key. The result is the ephemeral public key and the output
 * of `seal`, joined by a dot.
 */
export function sealFor(publicKey: string, text: string): string {
	const ephemeral = generateKeyPairSync("ec", { namedCurve: "P-256" });
	const ephemeralPublicKey = ephemeral.publicKey.export({ type: "spki", format: "der" });
	const key = deriveSharedKey(ephemeral.privateKey, createPublicKey(publicKey), ephemeralPublicKey);
	return `${ephemeralPublicKey.toString("base64")}.${seal(text, key)}`;
}

/** Decrypts the output of `sealFor` with the agent's private key (PEM). Fails with `SEAL_BROKEN`. */
export function unsealWithPrivateKey(sealed: string, privateKey: string): string {
	const [ephemeralPublicKey = "", text = ""] = sealed.split(".");
	const bytes = Buffer.from(ephemeralPublicKey, "base64");
	try {
		const senderKey = createPublicKey({ key: bytes, type: "spki", format: "der" });
		return unseal(text, deriveSharedKey(createPrivateKey(privateKey), senderKey, bytes));
	} catch (error) {
		throw sealBrokenError(error);
	}
}

function deriveSharedKey(privateKey: KeyObject, publicKey: KeyObject, salt: Uint8Array): string {
	const secret = diffieHellman({ privateKey, publicKey });
	return Buffer.from(hkdfSync("sha256", secret, salt, "disco seal", 32)).toString("base64");
}

function sealBrokenError(cause: unknown): DiscoError {
	return new DiscoError(
		"SEAL_BROKEN",
		"this server cannot decrypt the key of the cluster's CA: the server's identity file belongs to another cluster. Join this server to the cluster again",
		{ cause },
	);
}
