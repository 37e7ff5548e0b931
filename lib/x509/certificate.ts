import { createHash, type KeyObject, randomBytes, sign, type X509Certificate } from "node:crypto";
import { encodeNames } from "./alternative-names.ts";
import {
	bitString,
	boolean,
	context,
	objectIdentifier,
	octetString,
	printableString,
	sequence,
	set,
	time,
	unsignedInteger,
	utf8String,
} from "./der.ts";
import { rawSubject, readSubjectKeyId } from "./issuer.ts";

const dayMs = 86_400_000;
/** Certificates are backdated by a minute, so that peers whose clocks are slightly behind accept them. */
const backdateMs = 60_000;

/** One component of a subject's name: its type, such as CN for the common name, and its value. */
export type NamePart = readonly ["C" | "ST" | "L" | "O" | "STREET" | "POSTAL" | "CN", string];

/** The content of a certificate. */
export interface CertificateContent {
	readonly subject: readonly NamePart[];
	/** The issuer's certificate; absent for a self-signed certificate. */
	readonly issuer?: X509Certificate;
	readonly publicKey: KeyObject;
	readonly days: number;
	readonly nowMs: number;
	/**
	 * Set if the certificate is a CA. `permittedDomains` lists the DNS domains that it can sign for, and an empty list
	 * allows all. With `signsLeavesOnly`, it cannot sign other CAs. With `excludesAddresses`, a CA with permitted domains
	 * cannot sign for IP addresses.
	 */
	readonly caConstraints?: {
		readonly permittedDomains: readonly string[];
		readonly signsLeavesOnly?: boolean;
		readonly excludesAddresses?: boolean;
	};
	readonly dnsNames?: readonly string[];
	readonly ipAddresses?: readonly string[];
	readonly uris?: readonly string[];
	readonly usages?: readonly ("server" | "client")[];
}

/** The object identifiers (OIDs) of name components, key usages, extensions and signature algorithms. */
const oid = {
	C: "2.5.4.6",
	ST: "2.5.4.8",
	L: "2.5.4.7",
	O: "2.5.4.10",
	STREET: "2.5.4.9",
	POSTAL: "2.5.4.17",
	CN: "2.5.4.3",
	server: "1.3.6.1.5.5.7.3.1",
	client: "1.3.6.1.5.5.7.3.2",
	subjectKeyId: "2.5.29.14",
	keyUsage: "2.5.29.15",
	subjectAltName: "2.5.29.17",
	basicConstraints: "2.5.29.19",
	nameConstraints: "2.5.29.30",
	authorityKeyId: "2.5.29.35",
	extendedKeyUsage: "2.5.29.37",
	ecdsaWithSha256: "1.2.840.10045.4.3.2",
	rsaWithSha256: "1.2.840.113549.1.1.11",
	ed25519: "1.3.101.112",
} as const;

/**
 * Creates a version 3 certificate (RFC 5280) in PEM, signed by an EC or RSA key with SHA-256, or by an Ed25519 key (RFC
 * 8410).
 */
export function createCertificate(content: CertificateContent, signer: KeyObject): string {
	const subject = encodeName(content.subject);
	const signature = signatureAlgorithm(signer);

	// These are the fields of `TBSCertificate`, in order (RFC 5280 §4.1).
	const toSign = sequence(
		// Version 3 is encoded as 2.
		context(0, true, unsignedInteger(Buffer.from([2]))),
		// The serial number must be positive and have at most 20 octets (RFC 5280 §4.1.2.2). It is random, so that two CAs
		// never use the same one.
		unsignedInteger(Buffer.concat([Buffer.from([0x01]), randomBytes(15)])),
		signature,
		content.issuer === undefined ? subject : rawSubject(content.issuer),
		sequence(time(content.nowMs - backdateMs), time(content.nowMs + content.days * dayMs)),
		subject,
		publicKeyInfo(content.publicKey),
		context(3, true, sequence(...encodeExtensions(content))),
	);

	const certificate = sequence(toSign, signature, bitString(sign(signatureDigest(signer), toSign, signer)));
	const lines = certificate.toString("base64").match(/.{1,64}/g) ?? [];
	return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
}

/** Returns the encoded identifier of a key's signature algorithm. */
export function signatureAlgorithm({ asymmetricKeyType }: KeyObject): Buffer {
	if (asymmetricKeyType === "ed25519") return sequence(objectIdentifier(oid.ed25519));
	if (asymmetricKeyType === "ec") return sequence(objectIdentifier(oid.ecdsaWithSha256));
	if (asymmetricKeyType !== "rsa")
		throw new Error(`keys of type ${asymmetricKeyType} cannot sign; use an RSA, EC or Ed25519 key`);
	// RSA's identifier is followed by a NULL parameter.
	return sequence(objectIdentifier(oid.rsaWithSha256), Buffer.from([0x05, 0x00]));
}

/** Returns the digest to use when signing with a key, or null for Ed25519, which hashes the data itself. */
export function signatureDigest({ asymmetricKeyType }: KeyObject): "sha256" | null {
	return asymmetricKeyType === "ed25519" ? null : "sha256";
}

function encodeName(parts: readonly NamePart[]): Buffer {
	return sequence(
		...parts.map(([type, text]) =>
			set(sequence(objectIdentifier(oid[type]), type === "C" ? printableString(text) : utf8String(text))),
		),
	);
}

function encodeExtensions(content: CertificateContent): Buffer[] {
	const { caConstraints, dnsNames = [], ipAddresses = [], uris = [], usages = [] } = content;
	const extensions: Buffer[] = [];
	const [critical, nonCritical] = [true, false];
	const add = (id: string, isCritical: boolean, value: Uint8Array) =>
		extensions.push(sequence(objectIdentifier(id), ...(isCritical ? [boolean(true)] : []), octetString(value)));

	// The key usage bits, counted from the left (RFC 5280 §4.2.1.3), are 0 for digitalSignature, 2 for keyEncipherment,
	// 5 for keyCertSign and 6 for cRLSign. The second argument of `bitString` is the number of trailing zero bits.
	if (caConstraints === undefined) add(oid.keyUsage, critical, bitString(Buffer.from([0b1010_0000]), 5));
	else add(oid.keyUsage, critical, bitString(Buffer.from([0b1000_0110]), 1));
	if (usages.length > 0)
		add(oid.extendedKeyUsage, nonCritical, sequence(...usages.map((each) => objectIdentifier(oid[each]))));

	const pathLengthLimit = caConstraints?.signsLeavesOnly === true ? [unsignedInteger(Buffer.of(0))] : [];
	const basicConstraints = caConstraints === undefined ? sequence() : sequence(boolean(true), ...pathLengthLimit);
	add(oid.basicConstraints, critical, basicConstraints);

	add(oid.subjectKeyId, nonCritical, octetString(keyId(content.publicKey)));
	// Copy the issuer's key ID from its certificate instead of computing it. OpenSSL finds the issuer only by that value
	// (RFC 5280 §4.2.1.2), and every program computes it differently.
	const issuerId = content.issuer === undefined ? keyId(content.publicKey) : readSubjectKeyId(content.issuer);
	if (issuerId !== undefined) add(oid.authorityKeyId, nonCritical, sequence(context(0, false, issuerId)));

	if (dnsNames.length + ipAddresses.length + uris.length > 0) {
		add(oid.subjectAltName, nonCritical, encodeNames({ dnsNames, uris, ipAddresses }));
	}

	if (caConstraints !== undefined && caConstraints.permittedDomains.length > 0) {
		add(oid.nameConstraints, critical, encodeNameConstraints(caConstraints));
	}

	return extensions;
}

/**
 * Encodes a CA's name constraints. Tag [0] holds the permitted names and [1] the excluded ones. Tag [2] is a DNS name,
 * and [7] an IP network.
 */
function encodeNameConstraints(constraints: NonNullable<CertificateContent["caConstraints"]>): Buffer {
	const permitted = constraints.permittedDomains.map((domain) =>
		sequence(context(2, false, Buffer.from(domain, "latin1"))),
	);

	// An all-zero address and mask, 8 octets for IPv4 and 32 for IPv6, cover every address.
	const allNetworks = [8, 32].map((octets) => sequence(context(7, false, Buffer.alloc(octets))));
	const excluded = constraints.excludesAddresses === true ? [context(1, true, ...allNetworks)] : [];
	return sequence(context(0, true, ...permitted), ...excluded);
}

/**
 * Caches exported keys, because exporting takes several times as long as signing, and a CA uses the same keys for many
 * certificates.
 */
const exportedKeys = new WeakMap<KeyObject, Buffer>();

function publicKeyInfo(key: KeyObject): Buffer {
	const exported = exportedKeys.get(key) ?? key.export({ type: "spki", format: "der" });
	exportedKeys.set(key, exported);
	return exported;
}

/**
 * Returns the hash of a public key, which certificates use to refer to their issuer's key (RFC 5280 §4.2.1.2, with
 * SHA-256).
 */
export function keyId(key: KeyObject): Buffer {
	return createHash("sha256").update(publicKeyInfo(key)).digest().subarray(0, 20);
}
