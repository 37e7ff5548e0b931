import { X509Certificate } from "node:crypto";
import { objectIdentifier, sequence } from "../x509/der.ts";
import { isSelfIssued } from "../x509/issuer.ts";
import { certificateBlocks } from "./pem.ts";

/** The object identifier of `anyExtendedKeyUsage`. */
const anyUsage = "2.5.29.37.0";

/**
 * Prepares CAs (PEM) for Node's `ca` option so that a certificate chain may end at any of them, even at an intermediate
 * CA, as in Go.
 *
 * OpenSSL ends a chain at an intermediate CA only if that CA's certificate is followed by the usages for which it is
 * trusted, so this function appends them. The result is the format of `openssl x509 -addtrust`. Node's
 * `allowPartialTrustChain` option would not work, because Node's servers ignore it.
 */
export function trustAnchors(caCerts: readonly string[]): string[] {
	return caCerts.flatMap(certificateBlocks).flatMap((block) => {
		const der = Buffer.from(block.replace(/-----[A-Z ]+-----/g, ""), "base64");
		try {
			return [isSelfIssued(der) ? block : toTrustedPem(new X509Certificate(der))];
		} catch {
			// Skip a damaged certificate, so that one in the system's store does not make the others unusable. Configured
			// files cannot get here, because they were checked when they were read.
			return [];
		}
	});
}

function toTrustedPem({ raw, keyUsage: usages = [anyUsage] }: X509Certificate): string {
	const trust = sequence(sequence(...usages.map(objectIdentifier)));
	const lines = Buffer.concat([raw, trust])
		.toString("base64")
		.replace(/.{1,64}/g, "$&\n");
	return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}
