import {
	createPrivateKey,
	createPublicKey,
	generateKeyPairSync,
	type KeyExportOptions,
	type KeyObject,
} from "node:crypto";
import { errorMessage } from "../../../lib/errors.ts";

/**
 * Generates a private key in PEM. As in sprig, an unknown kind returns an error message instead of failing. RSA and DSA
 * keys take a second or more to generate.
 */
export function newPrivateKey(kind: string): string {
	switch (kind) {
		case "":
		case "rsa":
			return exportPrivateKeyPem(generateKeyPairSync("rsa", { modulusLength: 4096 }).privateKey);
		case "dsa":
			return exportPrivateKeyPem(generateKeyPairSync("dsa", { modulusLength: 2048, divisorLength: 256 }).privateKey);
		case "ecdsa":
			return exportPrivateKeyPem(generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey);
		case "ed25519":
			return exportPrivateKeyPem(generateKeyPairSync("ed25519").privateKey);
		default:
			return `Unknown type ${kind}`;
	}
}

/** Creates a key for a certificate. */
export function newCertificateKey(): KeyObject {
	return generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
}

/** Parses a private key in PEM. If the input is not a private key, the error says what it contains instead. */
export function parsePrivateKeyPem(pem: string): KeyObject {
	const type = /-----BEGIN ([A-Z0-9 ]+)-----/.exec(pem)?.[1];
	if (type === undefined) throw new Error("no PEM data in input");
	if (!type.endsWith("PRIVATE KEY")) throw new Error(`no private key data in PEM block of type ${type}`);

	try {
		return createPrivateKey(pem);
	} catch (error) {
		throw new Error(`decoding PEM of type ${type}: ${errorMessage(error)}`);
	}
}

/** Encodes a private key as PEM, in the usual format for its key type. */
export function exportPrivateKeyPem(key: KeyObject): string {
	let type = "pkcs8";
	if (key.asymmetricKeyType === "rsa") type = "pkcs1";
	if (key.asymmetricKeyType === "ec") type = "sec1";

	return String(key.export({ type, format: "pem" } as KeyExportOptions<"pem">));
}

export function derivePublicKey(key: KeyObject): KeyObject {
	return createPublicKey(key);
}
