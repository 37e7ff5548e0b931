import type { X509Certificate } from "node:crypto";
import { childrenOf, type DerElement, derElements, dottedIdentifier } from "./der-reader.ts";

const versionTag = 0xa0;
const extensionsTag = 0xa3;
const subjectKeyIdOid = "2.5.29.14";

/**
 * Returns the fields of a certificate after its version: serial, signature, issuer, validity, subject, key and more
 * (RFC 5280 §4.1).
 */
function parseCertificateFields(der: Uint8Array): readonly DerElement[] {
	const [signed] = childrenOf(derElements(der)[0]);
	return childrenOf(signed).filter(({ tag }) => tag !== versionTag);
}

/** Returns a certificate's subject as raw DER, because a certificate must repeat its issuer's name byte for byte. */
export function rawSubject(certificate: X509Certificate): Buffer {
	const [, , , , subject] = parseCertificateFields(certificate.raw);
	return Buffer.from(subject?.bytes ?? []);
}

/** Returns a certificate's subject key identifier, or undefined if it has none. */
export function readSubjectKeyId(certificate: X509Certificate): Uint8Array | undefined {
	const [extensions] = childrenOf(parseCertificateFields(certificate.raw).find(({ tag }) => tag === extensionsTag));
	// Each extension is a sequence that starts with its object identifier and ends with its value, which is nested DER.
	const found = childrenOf(extensions)
		.map(childrenOf)
		.find(([id]) => id !== undefined && dottedIdentifier(id.content) === subjectKeyIdOid);
	return childrenOf(found?.at(-1))[0]?.content;
}

/**
 * Returns whether a certificate (DER) is its own issuer. This is much faster than parsing it fully. Throws if it is
 * corrupt.
 */
export function isSelfIssued(der: Uint8Array): boolean {
	const [, , issuer, , subject] = parseCertificateFields(der);
	return issuer !== undefined && subject !== undefined && Buffer.compare(issuer.bytes, subject.bytes) === 0;
}
