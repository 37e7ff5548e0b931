import { createPrivateKey, randomUUID, X509Certificate } from "node:crypto";
import { DiscoError } from "../../../lib/errors.ts";
import { createKeyPair } from "../../../lib/x509/index.ts";
import type { Identity } from "./identity.ts";
import { createSealKey, seal } from "./seal.ts";
import { type Signer, signAgentCertificate, toCaKey } from "./signer.ts";

/** The inputs for creating the identity of a datacenter's first server, which has no other server to admit it. */
export interface FirstServer
	extends Pick<
		Identity,
		| "datacenter"
		| "domain"
		| "node"
		| "nodeId"
		| "authorities"
		| "gossipKey"
		| "founding"
		| "primary"
		| "routesKey"
		| "incarnation"
	> {
	readonly signer: Signer & { readonly sealKey: string };
	/** The addresses at which other machines reach the server's HTTPS API. They are included in its certificate. */
	readonly addresses: readonly string[];
	readonly nowMs: number;
	/** The token that the datacenter uses to replicate from the primary. */
	readonly replication?: string;
}

/** An existing CA that the operator provides because agents already use it. Both fields are in PEM format. */
export interface ExistingCa {
	readonly certificate: string;
	readonly privateKey: string;
}

/** Returns the identity of the first server of a datacenter, with new keys and tokens. */
export function createFirstIdentity({ signer, addresses, nowMs, replication, ...shared }: FirstServer): Identity {
	const { datacenter, domain, node, nodeId } = shared;
	const { publicKey, privateKey } = createKeyPair();
	const access = { nodeId, privateKey, sealKey: signer.sealKey };
	const agent = { node, nodeId, kind: "server", datacenter, nowMs, addresses, publicKey } as const;

	return {
		format: 1,
		kind: "server",
		...shared,
		join: [],
		servers: [],
		certificate: signAgentCertificate({ signer, domain }, agent, access),
		privateKey,
		tokens: {
			agent: randomUUID(),
			dns: randomUUID(),
			registrator: randomUUID(),
			template: randomUUID(),
			...(shared.routesKey === undefined ? {} : { balancer: randomUUID() }),
			...(replication === undefined ? {} : { replication }),
		},
		authorityKey: toCaKey(signer, access),
	};
}

/** Returns a signer that uses an existing CA. Fails with `AUTHORITY_INVALID` if the CA cannot sign certificates. */
export function signerFromExistingCa({
	certificate: text,
	privateKey,
}: ExistingCa): Signer & { readonly sealKey: string } {
	let certificate: X509Certificate;
	let keyMatches: boolean;
	try {
		certificate = new X509Certificate(text);
		keyMatches = certificate.checkPrivateKey(createPrivateKey(privateKey));
	} catch (error) {
		throw invalidCaError(
			"its certificate or key cannot be read; provide both in PEM format, and the key without a passphrase",
			error,
		);
	}

	if (!keyMatches) throw invalidCaError("the key belongs to a different certificate");
	if (!certificate.ca)
		throw invalidCaError("the certificate is not allowed to sign other certificates; provide the CA's own certificate");

	const sealKey = createSealKey();
	return {
		certificate: certificate.toString(),
		chain: [],
		sealedKey: seal(privateKey, sealKey),
		sealKeys: {},
		sealKey,
	};
}

function invalidCaError(reason: string, cause?: unknown): DiscoError {
	return new DiscoError("AUTHORITY_INVALID", `this CA cannot be used: ${reason}`, { cause });
}
