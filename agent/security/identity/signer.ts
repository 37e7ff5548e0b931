import { createPrivateKey, createPublicKey, X509Certificate } from "node:crypto";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { type Ca, createCa, createCertificate, signCa, signCertificate } from "../../../lib/x509/index.ts";
import { caHash } from "./ask-to-join.ts";
import type { CaKey, Identity } from "./identity.ts";
import { createSealKey, seal, sealFor, unseal, unsealOwn } from "./seal.ts";

/** Days that the certificate of an agent is valid. Agents renew it after a third of them. */
const certificateDays = 90;
const caDays = 3650;
/** Certificates are valid from this time before now, so that agents whose clocks are slow accept them. */
const slowClockMsMax = 3_600_000;
/** Names of nodes that can be a part of a DNS name. Servers search the text of all names, so others must not get into it. */
const dnsPattern = /^[\w.-]{1,63}$/;
/** Former authorities through which new certificates can be verified. An agent that was off during more replacements has to join again. */
const chainMax = 8;

/** The key that signs the certificates of agents, as the replicated state has it (`SignerContent` in agent/state/enrollment-records.ts). */
export interface Signer {
	readonly certificate: string;
	readonly chain: readonly string[];
	readonly sealedKey: string;
	readonly sealKeys: Readonly<Record<string, string>>;
}

/** The secrets with which a server decrypts the key of a signer. They are in its identity file. */
export interface SignerAccess {
	readonly nodeId: string;
	/** The private key of the server's certificate in PEM. */
	readonly privateKey: string;
	/** `CaKey.sealKey`. */
	readonly sealKey: string;
}

/** Number of IDs that are cached, because the leader compares thousands of agents with the same authorities. */
const cachedIdsMax = 32;
const idCache = new BoundedMap<string, string>({ entriesMax: cachedIdsMax });

/** Returns the ID of an authority: the SHA-256 of its public key in hexadecimal digits. All certificates of one key have the same ID. */
export function caId(certificate: string): string {
	const cached = idCache.peek(certificate);
	if (cached !== undefined) return cached;
	const id = Buffer.from(caHash(certificate)).toString("hex");
	idCache.set(certificate, id);
	return id;
}

/** The last access that could decrypt a signer's key, because thousands of agents renew their certificates together. */
const opened = new WeakMap<Signer, SignerAccess & { readonly found: string }>();

/** Returns the seal key of a signer. Fails with `SEAL_BROKEN` if this server does not have it. */
export function sealKeyOf(signer: Signer, { nodeId, privateKey, sealKey }: SignerAccess): string {
	const last = opened.get(signer);
	if (last?.nodeId === nodeId && last.privateKey === privateKey && last.sealKey === sealKey) return last.found;
	const { sealedKey, sealKeys } = signer;
	const given = Object.hasOwn(sealKeys, nodeId) ? sealKeys[nodeId] : undefined;
	const found = given === undefined ? sealKey : unsealOwn(given, privateKey);
	unseal(sealedKey, found);
	opened.set(signer, { nodeId, privateKey, sealKey, found });
	return found;
}

/** Returns what the identity file of a server contains about the signer. Fails with `SEAL_BROKEN`. */
export function caKeyOf(signer: Signer, access: SignerAccess): CaKey {
	const { certificate, chain, sealedKey } = signer;
	return { sealed: sealedKey, sealKey: sealKeyOf(signer, access), certificate, chain };
}

/** Returns the signer as the identity of a server knows it; undefined on a client. */
export function ownSigner({ authorities, authorityKey }: Identity): Signer | undefined {
	if (authorityKey === undefined) return undefined;
	const { sealed: sealedKey, certificate = authorities.at(-1) ?? "", chain = [] } = authorityKey;
	return { certificate, chain, sealedKey, sealKeys: {} };
}

/** Returns the `caId` of the key that signed the identity's certificate; empty if the identity does not contain that key. */
export function signerIdOf({ certificate, authorities }: Pick<Identity, "certificate" | "authorities">): string {
	const [own = "", ...chain] = certificate.match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----\n?/g) ?? [];
	const leaf = new X509Certificate(own);
	const found = [...chain, ...authorities].find((each) => leaf.verify(createPublicKey(each)));
	return found === undefined ? "" : caId(found);
}

export function signerAccess({ nodeId, privateKey, authorityKey }: Identity): SignerAccess {
	return { nodeId, privateKey, sealKey: authorityKey?.sealKey ?? "" };
}

/**
 * Creates a signer with a new self-signed authority and a new seal key, which is encrypted for these servers. With `previous`, agents that trust
 * only that signer's authority accept the new one, too.
 */
export function createSigner(
	commonName: string,
	parts: {
		readonly nowMs: number;
		/** Public keys (PEM) of the servers by node ID. */
		readonly servers: Readonly<Record<string, string>>;
		readonly previous?: { readonly signer: Signer; readonly access: SignerAccess };
	},
): Signer & { readonly sealKey: string } {
	const { nowMs, servers, previous } = parts;
	const fromMs = nowMs - slowClockMsMax;
	const { certificate, privateKey } = createCa({ commonName }, { days: caDays, nowMs: fromMs });
	const sealKey = createSealKey();
	return {
		certificate,
		chain: previous === undefined ? [] : chainFrom(previous, { certificate, commonName, nowMs: fromMs }),
		sealedKey: seal(privateKey, sealKey),
		sealKeys: Object.fromEntries(Object.entries(servers).map(([id, key]) => [id, sealFor(key, sealKey)])),
		sealKey,
	};
}

/** Returns the certificates that lead from a new authority to the former ones, the newest first. The last one is self-signed. */
function chainFrom(
	{ signer, access }: { readonly signer: Signer; readonly access: SignerAccess },
	next: { readonly certificate: string; readonly commonName: string; readonly nowMs: number },
): readonly string[] {
	const link = createCertificate(
		{
			subject: [["CN", next.commonName]],
			issuer: new X509Certificate(signer.certificate),
			publicKey: createPublicKey(next.certificate),
			days: caDays,
			nowMs: next.nowMs,
			authority: { permittedDomains: [] },
		},
		createPrivateKey(unseal(signer.sealedKey, sealKeyOf(signer, access))),
	);
	const previous = signer.chain.length === 0 ? [signer.certificate] : signer.chain;
	return [link, ...previous].slice(0, chainMax);
}

/**
 * Returns the signer of a datacenter whose authority another datacenter has signed. `certificates` (PEM) are that authority's own one and those that
 * lead from it to the authorities that agents trust.
 */
export function datacenterSigner(certificates: string, privateKey: string): Signer & { readonly sealKey: string } {
	const chain = certificates.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g) ?? [];
	const sealKey = createSealKey();
	return { certificate: chain[0] ?? "", chain, sealedKey: seal(privateKey, sealKey), sealKeys: {}, sealKey };
}

/** Returns the ID of a datacenter's record, which is in the name of its authority; empty for another authority. */
export function datacenterIdOf(certificate: string): string {
	return /^CN=disco \S+ ([\da-f-]{36})$/im.exec(new X509Certificate(certificate).subject)?.[1] ?? "";
}

/**
 * Signs the authority of another datacenter, which can then sign certificates for that datacenter only. Returns its certificate in PEM, followed by the
 * signer's `chain`, as for `datacenterSigner`. Fails with `SEAL_BROKEN`.
 */
export function datacenterCertificateOf(
	{ signer, domain }: { readonly signer: Signer; readonly domain: string },
	ca: {
		readonly datacenter: string;
		/** ID of its record. Servers recognise the certificates of a removed datacenter by it. */
		readonly id: string;
		/** PEM. */
		readonly publicKey: string;
		readonly nowMs: number;
	},
	access: SignerAccess,
): string {
	const { datacenter, id, publicKey, nowMs } = ca;
	const request = {
		publicKey,
		nowMs: nowMs - slowClockMsMax,
		commonName: `disco ${datacenter.slice(0, 20)} ${id}`,
		// All agents have the second name, too, for programs on their machine.
		permittedDomains: [`${datacenter}.${domain}`, "localhost"],
	};
	return signCa(issuerOf(signer, access), request) + signer.chain.join("");
}

/** An agent for which a certificate is signed. */
export interface CertifiedAgent {
	readonly node: string;
	readonly nodeId: string;
	readonly kind: "server" | "client";
	readonly datacenter: string;
	/** PEM. */
	readonly publicKey: string;
	readonly nowMs: number;
	/** Addresses at which other machines reach the agent's HTTPS API. */
	readonly addresses?: readonly string[];
	/** How long the certificate is valid (default: 90). */
	readonly days?: number;
	/** Further URIs in the certificate. */
	readonly uris?: readonly string[];
}

/** Returns the certificate and the decrypted key of a signer. Fails with `SEAL_BROKEN`. */
export function issuerOf(signer: Signer, access: SignerAccess): Ca {
	return { certificate: signer.certificate, privateKey: unseal(signer.sealedKey, sealKeyOf(signer, access)) };
}

/**
 * Signs the certificate of an agent. Returns it in PEM, followed by the signer's `chain`: both belong into `Identity.certificate`. This is the
 * only place that signs certificates of agents. Fails with `SEAL_BROKEN`.
 */
export function certificateOf(
	{ signer, domain }: { readonly signer: Signer; readonly domain: string },
	agent: CertifiedAgent,
	access: SignerAccess,
): string {
	const { node, nodeId, kind, datacenter, publicKey, nowMs, addresses = [], days = certificateDays, uris = [] } = agent;
	const subject = {
		commonName: `${node.slice(0, 50)} ${kind}`,
		// Programs on other machines reach the HTTPS API by the node's name or address, and check it.
		dnsNames: [
			`${kind}.${datacenter}.${domain}`,
			...(dnsPattern.test(node) ? [`${node}.node.${datacenter}.${domain}`] : []),
			"localhost",
		],
		ipAddresses: [...new Set(["127.0.0.1", "::1", ...addresses])],
		// Servers recognise the certificate of a removed agent by this name.
		uris: [...uris, `urn:uuid:${nodeId}`],
	};
	const validity = { days, nowMs: nowMs - slowClockMsMax };
	return signCertificate(issuerOf(signer, access), { publicKey, subject, ...validity }) + signer.chain.join("");
}
