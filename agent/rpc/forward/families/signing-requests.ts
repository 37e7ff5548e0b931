import { X509Certificate } from "node:crypto";
import { DiscoError } from "../../../../lib/errors.ts";
import { encodeTime } from "../../../../lib/msgpack/index.ts";
import { readSigningRequest } from "../../../../lib/x509/index.ts";
import type { CaEndpoints, SignedCertificate, WriteOptions } from "../../../endpoints/index.ts";

/** The agent or service that a certificate is issued to. */
interface Subject {
	readonly kind: "agent" | "service";
	readonly datacenter: string;
	readonly name: string;
}

const agentPath = /^(?:\/ap\/[^/]+)?\/agent\/client\/dc\/(?<datacenter>[^/]+)\/id\/(?<name>[^/]+)$/;
const servicePath = /^(?:\/ap\/[^/]+)?\/ns\/[^/]+\/dc\/(?<datacenter>[^/]+)\/svc\/(?<name>[^/]+)$/;

/**
 * Signs a certificate request from a Consul client agent, for the agent itself or for a service. The certificate's URI
 * always gets this cluster's trust domain, because new agents do not know it yet. Fails with `SIGNING_REQUEST_INVALID`,
 * or with any error of the CA's methods.
 */
export async function signFor(
	ca: CaEndpoints,
	{ csr, datacenter: own }: { readonly csr: string; readonly datacenter: string },
	options: WriteOptions,
) {
	const { uris, publicKey, dnsNames, ipAddresses } = readSigningRequest(csr);
	const [uri = "", second] = uris;
	if (second !== undefined) throw invalid("it has several URIs");

	const { kind, datacenter, name } = subjectOf(uri);
	if (datacenter !== own) throw invalid(`it is for datacenter "${datacenter}", but this is datacenter "${own}"`);

	const isAgent = kind === "agent";
	const signed = isAgent
		? await ca.signAgent({ node: name, publicKey, dnsNames, ipAddresses }, options)
		: await ca.signService({ service: name, publicKey }, options);
	return issued(signed, { isAgent, name });
}

function subjectOf(uri: string): Subject {
	const parsed = URL.canParse(uri) ? new URL(uri) : undefined;
	if (parsed?.protocol !== "spiffe:") throw invalid(`its URI "${uri}" is not a SPIFFE ID`);

	for (const [kind, pattern] of [
		["agent", agentPath],
		["service", servicePath],
	] as const) {
		const { datacenter, name } = pattern.exec(parsed.pathname)?.groups ?? {};
		if (datacenter !== undefined && name !== undefined)
			return { kind, datacenter: decoded(datacenter), name: decoded(name) };
	}

	throw invalid(`its URI "${uri}" does not identify an agent or a service`);
}

function decoded(part: string): string {
	try {
		return decodeURIComponent(part);
	} catch {
		throw invalid(`its URI has an invalid escape sequence in "${part}"`);
	}
}

function issued(
	{ certificate, uri }: SignedCertificate,
	{ isAgent, name }: { readonly isAgent: boolean; readonly name: string },
) {
	const { serialNumber, validFrom, validTo } = new X509Certificate(certificate);
	// Consul's agents ignore a new certificate unless its index is higher than that of the previous one.
	const index = Math.floor(Date.parse(validFrom) / 1000);

	return {
		SerialNumber: serialNumber.toLowerCase().replace(/(?<=\w)(?=(?:\w\w)+$)/g, ":"),
		CertPEM: certificate,
		PrivateKeyPEM: "",
		Service: isAgent ? "" : name,
		ServiceURI: isAgent ? "" : uri,
		Agent: isAgent ? name : "",
		AgentURI: isAgent ? uri : "",
		ValidAfter: encodeTime(BigInt(Date.parse(validFrom)) * 1_000_000n),
		ValidBefore: encodeTime(BigInt(Date.parse(validTo)) * 1_000_000n),
		CreateIndex: index,
		ModifyIndex: index,
	};
}

function invalid(why: string): DiscoError {
	return new DiscoError("SIGNING_REQUEST_INVALID", `the certificate signing request cannot be used: ${why}`);
}
