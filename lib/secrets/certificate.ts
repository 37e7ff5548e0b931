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
			const lines = body.replace(/\s/g, "").replace(/.{1,64}/g, "$&\n");
			return { type, pem: `-----BEGIN ${type}-----\n${lines}-----END ${type}-----\n` };
		},
	);

	const pems = (typeSuffix: string) => [
		...new Set(blocks.filter(({ type }) => type.endsWith(typeSuffix)).map(({ pem }) => pem)),
	];
	return {
		certificates: pems("CERTIFICATE").flatMap((pem) => ifValid(() => new X509Certificate(pem)) ?? []),
		keys: pems("PRIVATE KEY"),
	};
}

/**
 * Returns undefined instead of throwing if a file or block cannot be read, because a new certificate will then replace
 * it.
 */
function ifValid<T>(read: () => T): T | undefined {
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
export function issuedCertificate(data: Data, path: string): Certificate {
	const members = ["certificate", "private_key", "issuing_ca", "ca_chain"].flatMap((name) => data[name]);
	const { certificates, keys } = parsePemBlocks(members.filter((member) => typeof member === "string").join("\n"));
	const [leaf, ...chain] = certificates;
	if (leaf !== undefined) return toCertificate(leaf, keys[0], chain);
	throw new DiscoError("VAULT_ANSWER_INVALID", `the response from ${path} contains no certificate in PEM format`);
}

/**
 * Returns the certificates in the request's files that match the requested names and include every part that the
 * templates need.
 */
export function storedCertificates({ files = [], otherPaths = [], data = {} }: SecretRequest): readonly Certificate[] {
	const paths = new Set([...files.map(({ path }) => path), ...otherPaths]);
	const texts = new Map([...paths].map((path) => [path, ifValid(() => readTextFileSync(path))]));
	const { certificates } = parsePemBlocks(files.map(({ path }) => texts.get(path)).join("\n"));
	const { keys, certificates: all } = parsePemBlocks([...texts.values()].join("\n"));
	const caCerts = all.filter(({ ca }) => ca);

	// A missing file may be the one that should hold the key.
	const needsKey =
		data["csr"] === undefined && (files.some((file) => file.needsKey) || [...texts.values()].includes(undefined));

	return certificates.flatMap((leaf) => {
		if (leaf.ca || !hasNames(leaf, data)) return [];
		const key = keys.find((pem) => ifValid(() => leaf.checkPrivateKey(createPrivateKey(pem))));

		const chain = [leaf];
		for (const child of chain) {
			chain.push(
				...caCerts.filter(
					(candidate) =>
						!chain.includes(candidate) && child.checkIssued(candidate) && child.verify(candidate.publicKey),
				),
			);
		}

		const lacksKey = key === undefined && needsKey;
		const lacksCa = chain.length === 1 && files.some(({ needsCa }) => needsCa);
		return lacksKey || lacksCa ? [] : [toCertificate(leaf, key, chain.slice(1))];
	});
}

/**
 * Returns whether a certificate has exactly the requested names. With a CSR, it must have the CSR's key, and may have
 * additional names.
 */
function hasNames(leaf: X509Certificate, data: Readonly<Record<string, string>>): boolean {
	const { csr, common_name: commonName = "" } = data;
	if (csr !== undefined) {
		const request = Buffer.from(csr.replace(/-----[A-Z ]+-----/g, ""), "base64");
		if (!request.includes(leaf.publicKey.export({ type: "spki", format: "der" }))) return false;
	}

	const subject = normalizeName(/^CN=(.*)$/m.exec(leaf.subject ?? "")?.[1]?.replace(/\\(.)/g, "$1") ?? "");
	if (commonName !== "" && normalizeName(commonName) !== subject) return false;

	const wanted = ["alt_names", "ip_sans", "uri_sans"]
		.flatMap((name) => data[name]?.split(",") ?? [])
		.map(normalizeName);
	const found = (leaf.subjectAltName ?? "")
		.split(", ")
		.flatMap((entry) => /^(?:DNS|IP Address|URI|email):(.*)/.exec(entry)?.[1] ?? [])
		.map(normalizeName);

	if (!wanted.every((name) => name === "" || name === subject || found.includes(name))) return false;
	return csr !== undefined || found.every((name) => name === subject || wanted.includes(name));
}

function normalizeName(name: string): string {
	const address = parseIpAddress(name.trim());
	return address === undefined ? name.trim().toLowerCase() : formatIpAddress(address);
}
