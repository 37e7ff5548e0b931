import { X509Certificate } from "node:crypto";
import { DiscoError } from "../../../../lib/errors.ts";
import { encodeTime } from "../../../../lib/msgpack/index.ts";
import { readSigningRequest } from "../../../../lib/x509/index.ts";
import type { CaEndpoints, SignedCertificate, WriteOptions } from "../../../endpoints/index.ts";

/** The program that a certificate is for. */
interface Subject {
	readonly kind: "agent" | "service";
	readonly datacenter: string;
	readonly name: string;
}

const agentPath = /^(?:\/ap\/[^/]+)?\/agent\/client\/dc\/(?<datacenter>[^/]+)\/id\/(?<name>[^/]+)$/;
const servicePath = /^(?:\/ap\/[^/]+)?\/ns\/[^/]+\/dc\/(?<datacenter>[^/]+)\/svc\/(?<name>[^/]+)$/;

/**
 * Signs the certificate that a client agent of Consul wants, for itself or for a service. New agents do not know the trust domain yet, so the
 * URI in the certificate always has the right one. Fails with `SIGNING_REQUEST_INVALID`, and as the methods of the authority do.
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
	if (datacenter !== own) throw invalid(`it is for datacenter "${datacenter}", but this is "${own}"`);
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
	throw invalid(`its URI "${uri}" is not that of an agent or service`);
}

function decoded(part: string): string {
	try {
		return decodeURIComponent(part);
	} catch {
		throw invalid(`its URI has an invalid escape in "${part}"`);
	}
}

function issued(
	{ certificate, uri }: SignedCertificate,
	{ isAgent, name }: { readonly isAgent: boolean; readonly name: string },
) {
	const { serialNumber, validFrom, validTo } = new X509Certificate(certificate);
	// Consul's agents ignore a new certificate if its index is not higher than that of the former one.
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
