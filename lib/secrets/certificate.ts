import { createPrivateKey, X509Certificate } from "node:crypto";
import { DiscoError } from "../errors.ts";
import { formatIpAddress, parseIpAddress } from "../net/ip-address.ts";
import { readTextFileSync } from "../node/read-text.ts";
import type { Data } from "./api.ts";
import type { SecretRequest } from "./request.ts";

/** The value that `pkiCert` returns, and the certificate's validity period in wall-clock time. */
export interface Certificate {
	readonly value: { readonly Cert: string; readonly Key: string; readonly CA: string; readonly CAChain: string[] };
	readonly fromMs: number;
	readonly untilMs: number;
}

/** Extracts the certificates and keys from PEM text, which may be indented. Corrupt certificates are skipped. */
function parsePemBlocks(text: string): { readonly certificates: X509Certificate[]; readonly keys: string[] } {
	const blocks = [...text.matchAll(/-----BEGIN ([A-Z ]+)-----([\sA-Za-z\d+/=]+)-----END \1-----/g)].map(
		([, type = "", body = ""]) => {
			// Normalize the body to unindented lines of 64 characters.
			const lines = body.replace(/\s/g, "").replace(/.{1,64}/g, "$&\n");
			return { type, pem: `-----BEGIN ${type}-----\n${lines}-----END ${type}-----\n` };
		},
	);

	const pemsOfType = (typeSuffix: string) => [
		...new Set(blocks.filter(({ type }) => type.endsWith(typeSuffix)).map(({ pem }) => pem)),
	];
	return {
		certificates: pemsOfType("CERTIFICATE").flatMap((pem) => ignoringErrors(() => new X509Certificate(pem)) ?? []),
		keys: pemsOfType("PRIVATE KEY"),
	};
}

/**
 * Calls `read`, and returns undefined if it throws. An unreadable file or PEM block is not an error, because a new
 * certificate will then replace it.
 */
function ignoringErrors<T>(read: () => T): T | undefined {
	try {
		return read();
	} catch {
		return undefined;
	}
}

function toCertificate(leaf: X509Certificate, key: string | undefined, chain: readonly X509Certificate[]): Certificate {
	const CAChain = chain.map(String);
	return {
		value: { Cert: String(leaf), Key: key ?? "", CA: CAChain[0] ?? "", CAChain },
		fromMs: Date.parse(leaf.validFrom),
		untilMs: Date.parse(leaf.validTo),
	};
}

/** Extracts the certificate from Vault's response. Error: `VAULT_ANSWER_INVALID`. */
export function parseIssuedCertificate(data: Data, path: string): Certificate {
	const members = ["certificate", "private_key", "issuing_ca", "ca_chain"].flatMap((name) => data[name]);
	const { certificates, keys } = parsePemBlocks(members.filter((member) => typeof member === "string").join("\n"));
	const [leaf, ...chain] = certificates;
	if (leaf !== undefined) return toCertificate(leaf, keys[0], chain);
	throw new DiscoError("VAULT_ANSWER_INVALID", `the response from ${path} contains no certificate in PEM format`);
}

/**
 * Returns the certificates from an earlier run that can be reused. They must be in the request's files, match the
 * requested names, and come with every part (key and CA) that the templates need.
 */
export function findStoredCertificates({
	files = [],
	otherPaths = [],
	data = {},
}: SecretRequest): readonly Certificate[] {
	const paths = new Set([...files.map(({ path }) => path), ...otherPaths]);
	const texts = new Map([...paths].map((path) => [path, ignoringErrors(() => readTextFileSync(path))]));
	const { certificates } = parsePemBlocks(files.map(({ path }) => texts.get(path)).join("\n"));
	const { keys, certificates: allCertificates } = parsePemBlocks([...texts.values()].join("\n"));
	const caCerts = allCertificates.filter(({ ca }) => ca);

	// With a CSR, Vault does not return a key. Otherwise a key is required if a template uses it, or if a file is
	// missing, because that file may be the one that should hold the key.
	const isFileMissing = [...texts.values()].includes(undefined);
	const needsKey = data["csr"] === undefined && (files.some((file) => file.needsKey) || isFileMissing);

	return certificates.flatMap((leaf) => {
		if (leaf.ca || !hasRequestedNames(leaf, data)) return [];
		const key = keys.find((pem) => ignoringErrors(() => leaf.checkPrivateKey(createPrivateKey(pem))));
		const issuers = findIssuerChain(leaf, caCerts);

		const lacksKey = key === undefined && needsKey;
		const lacksCa = issuers.length === 0 && files.some(({ needsCa }) => needsCa);
		return lacksKey || lacksCa ? [] : [toCertificate(leaf, key, issuers)];
	});
}

/** Returns the CAs that issued `leaf`, followed by their own issuers, and so on. */
function findIssuerChain(leaf: X509Certificate, caCerts: readonly X509Certificate[]): readonly X509Certificate[] {
	// The loop also visits the certificates that it adds.
	const chain = [leaf];
	for (const child of chain) {
		const issuers = caCerts.filter(
			(candidate) => !chain.includes(candidate) && child.checkIssued(candidate) && child.verify(candidate.publicKey),
		);
		chain.push(...issuers);
	}
	return chain.slice(1);
}

/**
 * Returns whether a certificate has exactly the requested names. With a CSR, it must have the CSR's key, and may have
 * additional names.
 */
function hasRequestedNames(leaf: X509Certificate, data: Readonly<Record<string, string>>): boolean {
	const { csr, common_name: commonName = "" } = data;
	if (csr !== undefined) {
		const request = Buffer.from(csr.replace(/-----[A-Z ]+-----/g, ""), "base64");
		if (!request.includes(leaf.publicKey.export({ type: "spki", format: "der" }))) return false;
	}

	const subject = normalizeName(/^CN=(.*)$/m.exec(leaf.subject ?? "")?.[1]?.replace(/\\(.)/g, "$1") ?? "");
	if (commonName !== "" && normalizeName(commonName) !== subject) return false;

	const requestedNames = ["alt_names", "ip_sans", "uri_sans"]
		.flatMap((name) => data[name]?.split(",") ?? [])
		.map(normalizeName);
	const actualNames = (leaf.subjectAltName ?? "")
		.split(", ")
		.flatMap((entry) => /^(?:DNS|IP Address|URI|email):(.*)/.exec(entry)?.[1] ?? [])
		.map(normalizeName);

	// Every requested name must be in the certificate and, without a CSR, vice versa. The common name always counts as
	// both.
	if (!requestedNames.every((name) => name === "" || name === subject || actualNames.includes(name))) return false;
	return csr !== undefined || actualNames.every((name) => name === subject || requestedNames.includes(name));
}

function normalizeName(name: string): string {
	const address = parseIpAddress(name.trim());
	return address === undefined ? name.trim().toLowerCase() : formatIpAddress(address);
}
