import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import { createCertificate } from "./certificate.ts";

const dayMs = 86_400_000;

/** A certificate authority: its certificate and private key, both in PEM. */
export interface Ca {
	readonly certificate: string;
	readonly privateKey: string;
}

/** The names in a certificate. */
export interface Subject {
	readonly commonName: string;
	readonly uris?: readonly string[];
	readonly dnsNames?: readonly string[];
	readonly ipAddresses?: readonly string[];
}

/** Creates a self-signed CA with a new P-256 key. */
export function createCa(subject: Subject, validity: { readonly days: number; readonly nowMs: number }): Ca {
	const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
	const certificate = createCertificate(
		{
			...subjectFields(subject),
			...validity,
			publicKey,
			caConstraints: { permittedDomains: [] },
		},
		privateKey,
	);

	return { certificate, privateKey: exportPrivateKey(privateKey) };
}

/**
 * Issues an intermediate CA certificate for this public key (PEM). The new CA can only sign certificates whose DNS
 * names are in `permittedDomains`, and cannot sign other CAs. It expires together with its issuer. Returns the
 * certificate in PEM, and throws if the key cannot be read.
 */
export function signCa(
	ca: Ca,
	request: {
		readonly publicKey: string;
		readonly commonName: string;
		readonly permittedDomains: readonly string[];
		readonly nowMs: number;
	},
): string {
	const { publicKey, commonName, permittedDomains, nowMs } = request;
	const issuer = new X509Certificate(ca.certificate);

	return createCertificate(
		{
			...subjectFields({ commonName }),
			days: (Date.parse(issuer.validTo) - nowMs) / dayMs,
			nowMs,
			issuer,
			publicKey: createPublicKey(publicKey),
			caConstraints: { permittedDomains, signsLeavesOnly: true },
		},
		createPrivateKey(ca.privateKey),
	);
}

/** Returns the public key (PEM) that belongs to a private key or a certificate. */
export function exportPublicKey(source: KeyObject | string): string {
	return createPublicKey(source).export({ type: "spki", format: "pem" }).toString();
}

/** Creates a key pair (P-256) in PEM. */
export function createKeyPair(): { readonly publicKey: string; readonly privateKey: string } {
	const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
	return { privateKey: exportPrivateKey(privateKey), publicKey: exportPublicKey(privateKey) };
}

/**
 * Issues a certificate for this public key (PEM) that is valid for both servers and clients. Returns it in PEM, and
 * throws if the key cannot be read.
 */
export function signCertificate(
	ca: Ca,
	request: { readonly publicKey: string; readonly subject: Subject; readonly days: number; readonly nowMs: number },
): string {
	const { publicKey, subject, days, nowMs } = request;

	return createCertificate(
		{
			...subjectFields(subject),
			days,
			nowMs,
			issuer: new X509Certificate(ca.certificate),
			publicKey: createPublicKey(publicKey),
			usages: ["server", "client"],
		},
		createPrivateKey(ca.privateKey),
	);
}

function subjectFields({ commonName, ...names }: Subject) {
	return { subject: [["CN", commonName]] as const, ...names };
}

function exportPrivateKey(key: KeyObject): string {
	return key.export({ type: "sec1", format: "pem" }).toString();
}
