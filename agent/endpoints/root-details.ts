import { createPublicKey, X509Certificate } from "node:crypto";
import { keyId } from "../../lib/x509/index.ts";

/** The details of a CA certificate that the API shows. */
export interface RootDetails {
	/** SHA-1 of the certificate. */
	readonly id: string;
	/** The lowest 64 bits of the serial number. */
	readonly serialNumber: bigint;
	/** Milliseconds since the Unix epoch. */
	readonly notBeforeMs: number;
	readonly notAfterMs: number;
}

/** Extracts the details from a PEM certificate. */
export function parseRootDetails(certificate: string): RootDetails {
	const parsed = new X509Certificate(certificate);
	return {
		id: parsed.fingerprint.toLowerCase(),
		serialNumber: BigInt.asUintN(64, BigInt(`0x${parsed.serialNumber}`)),
		notBeforeMs: Date.parse(parsed.validFrom),
		notAfterMs: Date.parse(parsed.validTo),
	};
}

/** Returns the ID of a certificate's key, as it appears in the certificates that this key has signed. */
export function signingKeyId(certificate: string): string {
	return [...keyId(createPublicKey(certificate))].map((byte) => byte.toString(16).padStart(2, "0")).join(":");
}
