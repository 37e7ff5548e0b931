import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { errorMessage } from "../../lib/errors.ts";
import { decodeLossy } from "../../lib/text/index.ts";

/** The certificates and private keys of one file. */
export interface PemFile {
	readonly certificates: readonly X509Certificate[];
	readonly keys: readonly KeyObject[];
	/** Why the file, or a part of it, cannot be used. */
	readonly problem: string | undefined;
}

const pemBlock = /-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs;

/**
 * Parses PEM in UTF-8 or UTF-16, or a certificate in DER. The PEM may have any line endings, indentation and
 * surrounding text.
 */
export function parsePemFile(bytes: Buffer): PemFile {
	const text = decodeLossy(bytes);
	if (text.includes("B\0E\0G\0I\0N"))
		return { certificates: [], keys: [], problem: "it is UTF-16 text without a byte-order mark; save it as UTF-8" };

	const certificates: X509Certificate[] = [];
	const keys: KeyObject[] = [];
	let problem: string | undefined;
	const blocks = [...text.matchAll(pemBlock)];
	for (const [, label = "", body = ""] of blocks) {
		// Rebuild the block without indentation and with plain line endings, so that OpenSSL can parse it.
		const pem = `-----BEGIN ${label}-----\n${body.trim().split(/\s+/).join("\n")}\n-----END ${label}-----\n`;
		try {
			if (label.includes("ENCRYPTED") || body.includes("ENCRYPTED")) {
				problem = "its private key has a password; remove the password with openssl pkey";
			} else if (label === "CERTIFICATE") certificates.push(new X509Certificate(pem));
			else if (label.endsWith("PRIVATE KEY")) keys.push(createPrivateKey(pem));
		} catch (error) {
			problem = `its ${label.toLowerCase()} is damaged (${errorMessage(error)})`;
		}
	}

	const beginLineCount = text.split("-----BEGIN ").length - 1;
	if (beginLineCount > blocks.length) problem ??= "it is incomplete: an -----END line is missing";

	if (blocks.length === 0 && problem === undefined) return parseDer(bytes);
	return { certificates, keys, problem };
}

function parseDer(bytes: Buffer): PemFile {
	try {
		return { certificates: [new X509Certificate(bytes)], keys: [], problem: undefined };
	} catch {
		return { certificates: [], keys: [], problem: "it is not in PEM format; convert it with openssl" };
	}
}
