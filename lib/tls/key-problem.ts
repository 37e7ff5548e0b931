import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";

/** A PEM text and the name of its file. */
export interface PemFile {
	readonly path: string;
	readonly text: string;
}

/**
 * Returns one line that says why a private key cannot be used, alone or with a certificate, and what to do. Returns
 * undefined if the key is usable. The line never contains key material. OpenSSL's own check is not enough, because it
 * accepts a key whose type differs from the certificate's, and then fails every handshake.
 */
export function findKeyProblem(key: PemFile, certificate?: PemFile): string | undefined {
	if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(key.text))
		return `${key.path} has no private key; use a PEM file with -----BEGIN PRIVATE KEY-----`;
	if (/-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: *4,ENCRYPTED/.test(key.text))
		return `${key.path} has a private key with a passphrase; remove the passphrase with openssl pkey -in ${key.path} -out NEW-FILE`;

	const parsed = tryParsePrivateKey(key.text);
	if (parsed === undefined)
		return `${key.path} has a private key that is damaged or of an unknown type; use an RSA, EC or Ed25519 key in PEM`;
	if (certificate === undefined || new X509Certificate(certificate.text).checkPrivateKey(parsed)) return undefined;
	return `${key.path} is not the private key of the first certificate in ${certificate.path}; use a matching certificate and key`;
}

function tryParsePrivateKey(text: string): KeyObject | undefined {
	try {
		return createPrivateKey(text);
	} catch {
		// OpenSSL's messages are internal codes that would not help users.
		return undefined;
	}
}
