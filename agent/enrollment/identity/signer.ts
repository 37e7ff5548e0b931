import { createPrivateKey, createPublicKey, X509Certificate } from "node:crypto";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { type Ca, createCa, createCertificate, signCa, signCertificate } from "../../../lib/x509/index.ts";
import type { CaKey, Identity } from "./identity.ts";
import { caHash } from "./join-request.ts";
import { createSealKey, seal, sealFor, unseal, unsealWithPrivateKey } from "./seal.ts";

/** Validity in days of an agent's certificate. Agents renew it after a third of this time. */
const certificateDays = 90;
/** Validity in days of a CA's certificate. */
const caDays = 3650;
/** Certificates are backdated by this much, so that agents with slow clocks accept them. */
const slowClockMsMax = 3_600_000;
/**
 * Matches node names that can be part of a DNS name. Other names are left out of a certificate's DNS names, because
 * servers identify a peer by searching the text of those names, and special characters could fake a match.
 */
const dnsPattern = /^[\w.-]{1,63}$/;
/**
 * Maximum number of previous CAs through which new certificates can be verified. An agent that was offline for more
 * rotations than this must join again.
 */
const chainMax = 8;

/**
 * The CA that signs agent certificates, as stored in the replicated state (`SignerContent` in
 * agent/state/enrollment-records.ts). Its private key is encrypted ("sealed") with a symmetric seal key, which only
 * servers have, so a snapshot does not reveal it.
 */
export interface Signer {
	readonly certificate: string;
	/** The certificates that link this CA to previous CAs, or to the primary datacenter's CA. */
	readonly chain: readonly string[];
	/** The CA's private key, encrypted with the seal key. */
	readonly sealedKey: string;
	/**
	 * The seal key, encrypted with each server's public key, by node ID. A server without an entry has the seal key in
	 * its identity file.
	 */
	readonly sealKeys: Readonly<Record<string, string>>;
	/** The value keys of all previous signers (see value-keys.ts), encrypted with the seal key. */
	readonly sealedValueKeys?: string;
}

/** The secrets from a server's identity file with which it decrypts a signer's key. */
export interface SignerAccess {
	readonly nodeId: string;
	/** The private key of the server's certificate in PEM. */
	readonly privateKey: string;
	/** The seal key from the identity file. It is used if the signer has no entry for this server in `sealKeys`. */
	readonly sealKey: string;
}

/** Number of CA IDs to cache. The leader computes the IDs of the same few CAs for each of thousands of agents. */
const cachedIdsMax = 32;
const idCache = new BoundedMap<string, string>({ entriesMax: cachedIdsMax });

/**
 * Returns a CA's ID: the SHA-256 of its public key in hexadecimal. All certificates for the same key have the same ID.
 */
export function caId(certificate: string): string {
	const cached = idCache.peek(certificate);
	if (cached !== undefined) return cached;
	const id = Buffer.from(caHash(certificate)).toString("hex");
	idCache.set(certificate, id);
	return id;
}

/**
 * Caches each signer's seal key with the credentials that unlocked it, because thousands of agents may renew their
 * certificates at the same time.
 */
const sealKeyCache = new WeakMap<Signer, SignerAccess & { readonly unlocked: string }>();

/** Returns the seal key of a signer. Fails with `SEAL_BROKEN` if this server does not have it. */
export function unlockSealKey(signer: Signer, { nodeId, privateKey, sealKey }: SignerAccess): string {
	const cached = sealKeyCache.get(signer);
	if (cached?.nodeId === nodeId && cached.privateKey === privateKey && cached.sealKey === sealKey)
		return cached.unlocked;

	const { sealedKey, sealKeys } = signer;
	const encrypted = Object.hasOwn(sealKeys, nodeId) ? sealKeys[nodeId] : undefined;
	const unlocked = encrypted === undefined ? sealKey : unsealWithPrivateKey(encrypted, privateKey);
	// Throws if this is the wrong seal key.
	unseal(sealedKey, unlocked);

	sealKeyCache.set(signer, { nodeId, privateKey, sealKey, unlocked });
	return unlocked;
}

/** Returns the signer's data in the form that a server's identity file stores. Fails with `SEAL_BROKEN`. */
export function toCaKey(signer: Signer, access: SignerAccess): CaKey {
	const { certificate, chain, sealedKey, sealedValueKeys } = signer;
	const sealKey = unlockSealKey(signer, access);
	return { sealed: sealedKey, sealKey, certificate, chain, ...(sealedValueKeys && { sealedValueKeys }) };
}

/** Returns the signer that is stored in a server's identity, or undefined on a client. */
export function signerFromIdentity({ authorities, authorityKey }: Identity): Signer | undefined {
	if (authorityKey === undefined) return undefined;
	const { sealed: sealedKey, certificate = authorities.at(-1) ?? "", chain = [], sealedValueKeys } = authorityKey;
	return { certificate, chain, sealedKey, sealKeys: {}, ...(sealedValueKeys && { sealedValueKeys }) };
}

/**
 * Returns the `caId` of the key that signed the identity's certificate, or an empty string if the identity does not
 * contain that key.
 */
export function findSignerId({ certificate, authorities }: Pick<Identity, "certificate" | "authorities">): string {
	const [leafPem = "", ...chain] = certificate.match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----\n?/g) ?? [];
	const leaf = new X509Certificate(leafPem);
	const issuer = [...chain, ...authorities].find((each) => leaf.verify(createPublicKey(each)));
	return issuer === undefined ? "" : caId(issuer);
}

export function signerAccess({ nodeId, privateKey, authorityKey }: Identity): SignerAccess {
	return { nodeId, privateKey, sealKey: authorityKey?.sealKey ?? "" };
}

/**
 * Creates a signer with a new self-signed CA and a new seal key, which is encrypted for each of the given servers. If
 * `previous` is given, that CA cross-signs the new one, so that agents that trust only the previous CA accept it too.
 */
export function createSigner(
	commonName: string,
	options: {
		readonly nowMs: number;
		/** Public keys (PEM) of the servers by node ID. */
		readonly servers: Readonly<Record<string, string>>;
		readonly previous?: { readonly signer: Signer; readonly access: SignerAccess };
	},
): Signer & { readonly sealKey: string } {
	const { nowMs, servers, previous } = options;

	const fromMs = nowMs - slowClockMsMax;
	const { certificate, privateKey } = createCa({ commonName }, { days: caDays, nowMs: fromMs });
	const sealKey = createSealKey();

	return {
		certificate,
		chain: previous === undefined ? [] : buildCrossSignedChain(previous, { certificate, commonName, nowMs: fromMs }),
		sealedKey: seal(privateKey, sealKey),
		sealKeys: Object.fromEntries(Object.entries(servers).map(([id, key]) => [id, sealFor(key, sealKey)])),
		sealKey,
	};
}

/**
 * Cross-signs a new CA with the current signer, and returns the certificates that link it to the previous CAs, newest
 * first. The last one is self-signed, unless the chain has been cut at `chainMax`.
 */
function buildCrossSignedChain(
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
			caConstraints: { permittedDomains: [] },
		},
		createPrivateKey(unseal(signer.sealedKey, unlockSealKey(signer, access))),
	);

	const previous = signer.chain.length === 0 ? [signer.certificate] : signer.chain;
	return [link, ...previous].slice(0, chainMax);
}

/**
 * Returns the signer of a datacenter whose CA was signed by another datacenter. `certificates` (PEM) holds that CA's
 * certificate, followed by the chain that leads to the CAs that agents trust.
 */
export function datacenterSigner(certificates: string, privateKey: string): Signer & { readonly sealKey: string } {
	const chain = certificates.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g) ?? [];
	const sealKey = createSealKey();
	return { certificate: chain[0] ?? "", chain, sealedKey: seal(privateKey, sealKey), sealKeys: {}, sealKey };
}

/**
 * Returns the ID under which the primary datacenter records a secondary one. It is part of the name of the secondary's
 * CA (`CN=disco DATACENTER ID`). Returns an empty string for any other CA.
 */
export function parseDatacenterId(certificate: string): string {
	return /^CN=disco \S+ ([\da-f-]{36})$/im.exec(new X509Certificate(certificate).subject)?.[1] ?? "";
}

/**
 * Signs another datacenter's CA, which can then sign certificates for that datacenter only. Returns its certificate in
 * PEM format followed by the signer's `chain`, as `datacenterSigner` expects. Fails with `SEAL_BROKEN`.
 */
export function signDatacenterCertificate(
	{ signer, domain }: { readonly signer: Signer; readonly domain: string },
	ca: {
		readonly datacenter: string;
		/** The ID of the datacenter's record. Servers use it to recognize the certificates of a removed datacenter. */
		readonly id: string;
		/** The CA's public key in PEM format. */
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
		// Every agent's certificate also contains `localhost`, for programs on the same machine.
		permittedDomains: [`${datacenter}.${domain}`, "localhost"],
	};
	return signCa(unsealSigner(signer, access), request) + signer.chain.join("");
}

/** An agent for which a certificate is signed. */
export interface CertifiedAgent {
	readonly node: string;
	readonly nodeId: string;
	readonly kind: "server" | "client";
	readonly datacenter: string;
	/** The agent's public key in PEM format. */
	readonly publicKey: string;
	readonly nowMs: number;
	/** Addresses at which other machines reach the agent's HTTPS API. */
	readonly addresses?: readonly string[];
	/** Validity of the certificate in days (default: 90). */
	readonly days?: number;
	/** Additional URIs for the certificate. */
	readonly uris?: readonly string[];
}

/** Returns a signer's certificate and its decrypted key. Fails with `SEAL_BROKEN`. */
export function unsealSigner(signer: Signer, access: SignerAccess): Ca {
	return { certificate: signer.certificate, privateKey: unseal(signer.sealedKey, unlockSealKey(signer, access)) };
}

/**
 * Signs an agent's certificate. Returns it in PEM format followed by the signer's `chain`, which together make up
 * `Identity.certificate`. This is the only function that signs agent certificates. Fails with `SEAL_BROKEN`.
 */
export function signAgentCertificate(
	{ signer, domain }: { readonly signer: Signer; readonly domain: string },
	agent: CertifiedAgent,
	access: SignerAccess,
): string {
	const { node, nodeId, kind, datacenter, publicKey, nowMs, addresses = [], days = certificateDays, uris = [] } = agent;

	const subject = {
		commonName: `${node.slice(0, 50)} ${kind}`,
		// Include the node's name and addresses, because programs on other machines use them to reach the HTTPS API, and
		// verify the certificate against them.
		dnsNames: [
			`${kind}.${datacenter}.${domain}`,
			...(dnsPattern.test(node) ? [`${node}.node.${datacenter}.${domain}`] : []),
			"localhost",
		],
		ipAddresses: [...new Set(["127.0.0.1", "::1", ...addresses])],
		// Servers use this URI to recognize the certificate of a removed agent.
		uris: [...uris, `urn:uuid:${nodeId}`],
	};

	const validity = { days, nowMs: nowMs - slowClockMsMax };
	return signCertificate(unsealSigner(signer, access), { publicKey, subject, ...validity }) + signer.chain.join("");
}
