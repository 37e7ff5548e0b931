import type { KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { DiscoError, errorMessage } from "../../lib/errors.ts";

/** A certificate must fit into one command of HAProxy's Runtime API. */
const pemBytesMax = 14_000;

/**
 * Joins a certificate chain and its private key into one PEM text. Throws if HAProxy or nginx could not load the pair,
 * because one bad certificate would make the proxy reject its whole configuration.
 */
export function checkedPem(chain: readonly X509Certificate[], key: KeyObject): string {
	const pem = formatPemPair(chain, key);
	const rejection = opensslRejection([pem]);
	if (rejection !== undefined) throw unusableError(rejection);
	return pem;
}

/**
 * Like `checkedPem`, but skips the slow OpenSSL check. The caller must pass the result to `opensslRejection`, which can
 * check many pairs together.
 */
export function formatPemPair(chain: readonly X509Certificate[], key: KeyObject): string {
	if (chain[0]?.checkPrivateKey(key) !== true) throw unusableError("its private key does not match");

	const pem = chain.map((each) => each.toString()).join("") + privateKeyText(key);
	if (pem.length > pemBytesMax) throw unusableError(`the chain and key take up more than ${pemBytesMax} bytes`);
	return pem;
}

/** Checks PEM pairs by loading their chains into one TLS context. Returns the reason if OpenSSL rejects one of them. */
export function opensslRejection(pems: readonly string[]): string | undefined {
	try {
		// Use security level 2, as Debian and other systems do. It rejects SHA-1 signatures and RSA keys shorter than 2,048
		// bits.
		createSecureContext({ cert: [...pems], ca: [], ciphers: "DEFAULT:@SECLEVEL=2" });
		return undefined;
	} catch (error) {
		return `OpenSSL rejects it (${errorMessage(error).split("::").at(-1)})`;
	}
}

export function privateKeyText(key: KeyObject): string {
	return key.export({ type: "pkcs8", format: "pem" }).toString();
}

/**
 * Returns the hosts and wildcards that a certificate covers. The common name counts only if there are no alternative
 * names.
 */
export function certificateNames({ subjectAltName = "", subject = "" }: X509Certificate): readonly string[] {
	const alternativeNames = [...subjectAltName.matchAll(/(?:^|, )(?:DNS|IP Address):([\w*.-]+)(?=,|$)/g)];
	const matches = alternativeNames.length > 0 ? alternativeNames : [...subject.matchAll(/^CN=([\w*.-]+)$/gm)];
	return matches.map(([, name = ""]) => name.toLowerCase());
}

/** Formats a time for a message, such as `2030-01-31 12:00 UTC`. */
export function formatUtcTime(epochMs: number): string {
	return `${new Date(epochMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

function unusableError(reason: string): DiscoError {
	return new DiscoError("CERTIFICATE_UNUSABLE", reason);
}
