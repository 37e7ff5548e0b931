import { childrenOf, derElements, dottedIdentifier } from "./der-reader.ts";

const authorityKeyIdOid = "2.5.29.35";
const tags = { integer: 0x02, keyIdentifier: 0x80, extensions: 0xa3 } as const;

/**
 * Returns the ID by which an ACME CA identifies a certificate (RFC 9773 §4.1): the issuer's key identifier and the
 * serial number. Returns undefined if the certificate (DER) has no such key identifier.
 */
export function renewalId(certificate: Uint8Array): string | undefined {
	const [signedPart] = childrenOf(derElements(certificate)[0]);
	const fields = childrenOf(signedPart);
	// The serial number is the first plain integer among the fields.
	const serial = fields.find(({ tag }) => tag === tags.integer);

	// Each extension is a sequence that starts with its object identifier and ends with its value, which is nested DER.
	const [extensionList] = childrenOf(fields.find(({ tag }) => tag === tags.extensions));
	const extension = childrenOf(extensionList)
		.map(childrenOf)
		.find(([id]) => id !== undefined && dottedIdentifier(id.content) === authorityKeyIdOid);
	const [extensionValue] = childrenOf(extension?.at(-1));
	const key = childrenOf(extensionValue).find(({ tag }) => tag === tags.keyIdentifier);

	if (serial === undefined || key === undefined) return undefined;
	return [key, serial].map(({ content }) => Buffer.from(content).toString("base64url")).join(".");
}
