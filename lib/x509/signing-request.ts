import { createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import { DiscoError, errorMessage } from "../errors.ts";
import { type AlternativeNames, decodeNames, encodeNames } from "./alternative-names.ts";
import { signatureAlgorithm, signatureDigest } from "./certificate.ts";
import { bitString, context, objectIdentifier, octetString, sequence, set, unsignedInteger } from "./der.ts";
import { childrenOf, type DerElement, derElements, dottedIdentifier } from "./der-reader.ts";

/**
 * A certificate signing request (PKCS #10, RFC 2986). Its sender has proven that it holds the private key for
 * `publicKey`.
 */
export interface SigningRequest extends Required<AlternativeNames> {
	/** The public key in PEM. */
	readonly publicKey: string;
}

const lengthMax = 16 * 1024;
const extensionRequestOid = "1.2.840.113549.1.9.14";
const subjectAltNameOid = "2.5.29.17";

/**
 * Maps the object identifiers of the signature algorithms (ECDSA, RSA and Ed25519) to their digests. Ed25519 has none,
 * because it hashes the data itself.
 */
const digests: Readonly<Record<string, string | null>> = {
	"1.2.840.10045.4.3.2": "sha256",
	"1.2.840.10045.4.3.3": "sha384",
	"1.2.840.10045.4.3.4": "sha512",
	"1.2.840.113549.1.1.11": "sha256",
	"1.2.840.113549.1.1.12": "sha384",
	"1.2.840.113549.1.1.13": "sha512",
	"1.3.101.112": null,
};

/**
 * Parses a PEM signing request. Fails with `SIGNING_REQUEST_INVALID` if it is malformed or its signature does not match
 * its key.
 */
export function readSigningRequest(pem: string): SigningRequest {
	if (pem.length > lengthMax) throw invalid("it is too long");
	const body = /-----BEGIN CERTIFICATE REQUEST-----([\s\w+/=]+)-----END CERTIFICATE REQUEST-----/.exec(pem)?.[1];
	if (body === undefined) throw invalid("expected PEM text containing -----BEGIN CERTIFICATE REQUEST-----");

	try {
		return decode(Buffer.from(body, "base64"));
	} catch (error) {
		throw invalid(errorMessage(error), error);
	}
}

function decode(bytes: Uint8Array): SigningRequest {
	const [info, algorithm, signature] = childrenOf(derElements(bytes)[0]);
	// `info` is the signed part. It holds the version, the subject, the public key and the attributes.
	const [, , key, attributes] = childrenOf(info);
	if (info === undefined || key === undefined || signature === undefined) throw new Error("it is incomplete");

	const publicKey = createPublicKey({ key: Buffer.from(key.bytes), format: "der", type: "spki" });
	const algorithmId = dottedIdentifier(childrenOf(algorithm)[0]?.content ?? new Uint8Array());
	const digest = Object.hasOwn(digests, algorithmId) ? digests[algorithmId] : undefined;
	if (digest === undefined) throw new Error(`its signature algorithm (${algorithmId}) is not supported`);
	// Skip the first octet of the signature, which is a bit string and therefore starts with the number of unused bits.
	if (!verify(digest, info.bytes, publicKey, signature.content.subarray(1)))
		throw new Error("its signature was not made with the key that it contains");

	const { others, ...names } = requestedNames(attributes);
	if (others > 0) throw new Error("it contains names that are not DNS names, URIs or IP addresses");
	return { ...names, publicKey: publicKey.export({ type: "spki", format: "pem" }).toString() };
}

/**
 * Returns the names in the subjectAltNameOid extension, which a request carries inside its `extensionRequestOid`
 * attribute.
 */
function requestedNames(attributes: DerElement | undefined): ReturnType<typeof decodeNames> {
	for (const attribute of childrenOf(attributes)) {
		const [id, values] = childrenOf(attribute);
		if (id === undefined || dottedIdentifier(id.content) !== extensionRequestOid) continue;
		for (const extension of childrenOf(childrenOf(values)[0])) {
			const parts = childrenOf(extension);
			const [name, value] = [parts[0], parts.at(-1)];
			if (name !== undefined && value !== undefined && dottedIdentifier(name.content) === subjectAltNameOid)
				return decodeNames(value.content);
		}
	}

	return { dnsNames: [], uris: [], ipAddresses: [], others: 0 };
}

/** Creates a request in PEM for a certificate with these names. */
export function createSigningRequest(names: AlternativeNames, privateKey: KeyObject): string {
	const extension = sequence(objectIdentifier(subjectAltNameOid), octetString(encodeNames(names)));
	const info = sequence(
		unsignedInteger(Buffer.from([0])),
		// The subject is empty, because all names are in the extension.
		sequence(),
		createPublicKey(privateKey).export({ type: "spki", format: "der" }),
		context(0, true, sequence(objectIdentifier(extensionRequestOid), set(sequence(extension)))),
	);

	const signature = bitString(sign(signatureDigest(privateKey), info, privateKey));
	const lines =
		sequence(info, signatureAlgorithm(privateKey), signature)
			.toString("base64")
			.match(/.{1,64}/g) ?? [];
	return `-----BEGIN CERTIFICATE REQUEST-----\n${lines.join("\n")}\n-----END CERTIFICATE REQUEST-----\n`;
}

function invalid(why: string, cause?: unknown): DiscoError {
	return new DiscoError("SIGNING_REQUEST_INVALID", `the certificate signing request cannot be used: ${why}`, { cause });
}
