import { childrenOf, derElements, dottedIdentifier } from "./der-reader.ts";

const caKeyId = "2.5.29.35";
const tags = { integer: 0x02, keyIdentifier: 0x80, extensions: 0xa3 } as const;

/**
 * Returns the ID by which an ACME CA identifies a certificate (RFC 9773 §4.1): the issuer's key identifier and the
 * serial number. Returns undefined if the certificate (DER) has no such key identifier.
 */
export function renewalId(certificate: Uint8Array): string | undefined {
	const fields = childrenOf(childrenOf(derElements(certificate)[0])[0]);
	const serial = fields.find(({ tag }) => tag === tags.integer);
	const extension = childrenOf(childrenOf(fields.find(({ tag }) => tag === tags.extensions))[0])
		.map(childrenOf)
		.find(([id]) => id !== undefined && dottedIdentifier(id.content) === caKeyId);
	const key = childrenOf(childrenOf(extension?.at(-1))[0]).find(({ tag }) => tag === tags.keyIdentifier);

	if (serial === undefined || key === undefined) return undefined;
	return [key, serial].map(({ content }) => Buffer.from(content).toString("base64url")).join(".");
}
