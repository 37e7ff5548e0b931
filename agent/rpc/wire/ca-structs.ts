import { bool, bytes, i64, list, string, struct, u64Exact } from "../../../lib/msgpack/index.ts";
import { queryMeta, raftIndex } from "./common.ts";

/**
 * The RPC message that lists the CA's root certificates, which clients trust. Field names and their order match
 * Consul's.
 */
const rootFields = {
	ActiveRootID: string,
	TrustDomain: string,
	Roots: list(
		struct({
			ID: string,
			Name: string,
			SerialNumber: u64Exact,
			SigningKeyID: string,
			ExternalTrustDomain: string,
			NotBefore: bytes,
			NotAfter: bytes,
			RootCert: string,
			IntermediateCerts: list(string),
			SigningCert: string,
			SigningKey: string,
			Active: bool,
			RotatedOutAt: bytes,
			PrivateKeyType: string,
			PrivateKeyBits: i64,
			...raftIndex,
		}),
	),
	...queryMeta,
};
export const indexedRoots = struct(rootFields);

/** A certificate signing request (PEM) for a service or for a Consul client agent. */
export const signRequest = struct({ Datacenter: string, CSR: string, Token: string });

const issuedCertificateFields = {
	SerialNumber: string,
	CertPEM: string,
	PrivateKeyPEM: string,
	Service: string,
	ServiceURI: string,
	Agent: string,
	AgentURI: string,
	ValidAfter: bytes,
	ValidBefore: bytes,
	...raftIndex,
};
export const issuedCertificate = struct(issuedCertificateFields);

/** The reply to a Consul client agent that requests its first certificate (`auto_encrypt`). */
export const autoEncryptReply = struct({
	IssuedCert: struct(issuedCertificateFields),
	ConnectCARoots: struct(rootFields),
	ManualCARoots: list(string),
	GossipKey: string,
	VerifyServerHostname: bool,
});

/** This message and the following ones exist only in disco. */
export const signServiceRequest = struct({ Datacenter: string, Service: string, PublicKey: string, Token: string });
export const signAgentRequest = struct({
	Datacenter: string,
	Node: string,
	PublicKey: string,
	DNSNames: list(string),
	IPAddresses: list(string),
	Token: string,
});
export const signServiceReply = struct({ Certificate: string, URI: string, Index: i64 });
