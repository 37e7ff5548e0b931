import type { KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";

/** A certificate must fit into one command of HAProxy's Runtime API. */
const pemBytesMax = 14_000;

/**
 * Returns a chain and its key as one PEM text. Throws if a balancer could not load it, because that failure would
 * affect all other hosts too.
 */
export function checkedPem(chain: readonly X509Certificate[], key: KeyObject): string {
	const pem = formatPemPair(chain, key);
	const rejection = opensslRejection([pem]);
	if (rejection !== undefined) throw unusable(rejection);
	return pem;
}

/** Like `checkedPem`, but without the OpenSSL check. The caller must pass the result to `opensslRejection`. */
export function formatPemPair(chain: readonly X509Certificate[], key: KeyObject): string {
	if (chain[0]?.checkPrivateKey(key) !== true) throw unusable("its private key does not match");

	const pem = chain.map((each) => each.toString()).join("") + privateKeyText(key);
	if (pem.length > pemBytesMax) throw unusable(`the chain and key take up more than ${pemBytesMax} bytes`);
	return pem;
}

/** Loads the chains of these pairs into one TLS context. If OpenSSL rejects one of them, returns the reason. */
export function opensslRejection(pems: readonly string[]): string | undefined {
	try {
		// Debian and other systems run OpenSSL at this security level, which rejects SHA-1 and RSA keys shorter than 2,048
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
	const found = [...subjectAltName.matchAll(/(?:^|, )(?:DNS|IP Address):([\w*.-]+)(?=,|$)/g)];
	const matches = found.length > 0 ? found : [...subject.matchAll(/^CN=([\w*.-]+)$/gm)];
	return matches.map(([, name = ""]) => name.toLowerCase());
}

/** Formats a time for a message, such as `2030-01-31 12:00 UTC`. */
export function formatUtcTime(epochMs: number): string {
	return `${new Date(epochMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

function unusable(reason: string): DiscoError {
	return new DiscoError("CERTIFICATE_UNUSABLE", reason);
}
