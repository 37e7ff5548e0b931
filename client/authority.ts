import { type ReadOptions, type ReadResult, read } from "./http/read.ts";
import { type Requester, v1 } from "./http/request.ts";

/** A root certificate that clients trust. Certificates are in PEM format, and times in RFC 3339 format. */
export interface AuthorityRoot {
	/** SHA-1 of the certificate. */
	readonly ID: string;
	readonly Name: string;
	readonly SigningKeyID: string;
	readonly NotBefore: string;
	readonly NotAfter: string;
	readonly RootCert: string;
	readonly Active: boolean;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

export interface AuthorityRoots {
	readonly ActiveRootID: string;
	/** The host part of the URIs in certificates. */
	readonly TrustDomain: string;
	readonly Roots: readonly AuthorityRoot[];
}

/** A service's certificate, with its private key. */
export interface ServiceCertificate {
	readonly SerialNumber: string;
	readonly CertPEM: string;
	readonly PrivateKeyPEM: string;
	readonly Service: string;
	readonly ServiceURI: string;
	readonly ValidAfter: string;
	readonly ValidBefore: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** `/v1/connect/ca` and `/v1/agent/connect/ca`: the CA of the datacenter. */
export interface AuthorityClient {
	roots(options?: ReadOptions): Promise<ReadResult<AuthorityRoots>>;
	/**
	 * Returns a certificate for a service, with its private key. The agent renews the certificate halfway through its
	 * lifetime. With `index`, the call waits for the renewed certificate.
	 */
	serviceCertificate(service: string, options?: ReadOptions): Promise<ReadResult<ServiceCertificate>>;
}

export function createCaClient(requester: Requester): AuthorityClient {
	return {
		roots: (options) => read(requester, v1("connect", "ca", "roots"), options),
		serviceCertificate: (service, options) => read(requester, v1("agent", "connect", "ca", "leaf", service), options),
	};
}
