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

/**
 * These match the path of a SPIFFE ID, such as `/agent/client/dc/dc1/id/node1` or `/ns/default/dc/dc1/svc/web`. An
 * optional `/ap/NAME` prefix specifies an admin partition.
 */
const agentPathPattern = /^(?:\/ap\/[^/]+)?\/agent\/client\/dc\/(?<datacenter>[^/]+)\/id\/(?<name>[^/]+)$/;
const servicePathPattern = /^(?:\/ap\/[^/]+)?\/ns\/[^/]+\/dc\/(?<datacenter>[^/]+)\/svc\/(?<name>[^/]+)$/;

/**
 * Signs a certificate signing request (CSR) from a Consul client agent, for the agent itself or for a service. The
 * trust domain in the request's URI is ignored and replaced with this cluster's, because new agents do not know it yet.
 * Fails with `SIGNING_REQUEST_INVALID`, or with any error of the CA's methods.
 */
export async function signConsulCsr(
	ca: CaEndpoints,
	{ csr, datacenter: ownDatacenter }: { readonly csr: string; readonly datacenter: string },
	options: WriteOptions,
) {
	const { uris, publicKey, dnsNames, ipAddresses } = readSigningRequest(csr);
	const [uri = "", secondUri] = uris;
	if (secondUri !== undefined) throw invalidRequest("it has several URIs");

	const { kind, datacenter, name } = parseSubject(uri);
	if (datacenter !== ownDatacenter)
		throw invalidRequest(`it is for datacenter "${datacenter}", but this is datacenter "${ownDatacenter}"`);

	const isAgent = kind === "agent";
	const signed = isAgent
		? await ca.signAgent({ node: name, publicKey, dnsNames, ipAddresses }, options)
		: await ca.signService({ service: name, publicKey }, options);
	return certificateToWire(signed, { isAgent, name });
}

function parseSubject(uri: string): Subject {
	const parsed = URL.canParse(uri) ? new URL(uri) : undefined;
	if (parsed?.protocol !== "spiffe:") throw invalidRequest(`its URI "${uri}" is not a SPIFFE ID`);

	for (const [kind, pattern] of [
		["agent", agentPathPattern],
		["service", servicePathPattern],
	] as const) {
		const { datacenter, name } = pattern.exec(parsed.pathname)?.groups ?? {};
		if (datacenter !== undefined && name !== undefined)
			return { kind, datacenter: decodePathSegment(datacenter), name: decodePathSegment(name) };
	}

	throw invalidRequest(`its URI "${uri}" does not identify an agent or a service`);
}

function decodePathSegment(part: string): string {
	try {
		return decodeURIComponent(part);
	} catch {
		throw invalidRequest(`its URI has an invalid escape sequence in "${part}"`);
	}
}

function certificateToWire(
	{ certificate, uri }: SignedCertificate,
	{ isAgent, name }: { readonly isAgent: boolean; readonly name: string },
) {
	const { serialNumber, validFrom, validTo } = new X509Certificate(certificate);
	// Consul's agents ignore a new certificate unless its index is higher than that of the previous one, so use the start
	// of its validity, in seconds, as the index.
	const index = Math.floor(Date.parse(validFrom) / 1000);

	return {
		// Separate the hex bytes with colons, as in `0a:1b:2c`.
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

function invalidRequest(reason: string): DiscoError {
	return new DiscoError("SIGNING_REQUEST_INVALID", `the certificate signing request cannot be used: ${reason}`);
}
