import { createHmac, timingSafeEqual, verify } from "node:crypto";
import { isIP } from "node:net";
import { decodeBody, integer, objectOf, text } from "../../../lib/json/index.ts";
import type { ClusterStage } from "../../../protocol/api/index.ts";
import type { CaKey, IdentityTokens, PrimaryDatacenter } from "./identity.ts";

/** The ALPN protocol with which an agent that has no certificate sends a join request to the server port. */
export const joinProtocol = "disco/join";
/**
 * Label of the channel binding, a value that both sides derive from their TLS connection. The new agent signs it, so a
 * recorded request cannot be replayed.
 */
export const bindingLabel = "EXPORTER-disco-join";
export const bindingBytes = 32;
/** Maximum sizes of the request and the response. */
export const requestBytesMax = 16 * 1024;
export const responseBytesMax = 256 * 1024;

/** The request that a new agent sends, as one line of JSON. */
export interface JoinRequest {
	/** ID and secret (base64) of the join token. */
	readonly tokenId: string;
	readonly secret: string;
	/** The agent's own ACL token. An agent that renews its certificate sends it instead of a join token. */
	readonly agentToken: string;
	readonly nodeId: string;
	readonly node: string;
	/** The agent's public key in PEM format. */
	readonly publicKey: string;
	/** The channel binding, signed with the private key, in base64. */
	readonly signature: string;
	/** The agent's current time, so that an error can mention a clock difference. */
	readonly clockMs: number;
}

/** A join request as a server forwards it to the leader, with details of the connection that it arrived on. */
export interface BoundJoinRequest extends JoinRequest {
	/** The channel binding that the new agent signed, in base64. */
	readonly binding: string;
	/** The address that the agent connected from. */
	readonly from?: string;
	/** Proves that a server saw the connection come from this address (see `addressProof`). */
	readonly fromProof?: string;
}

/**
 * The response to an admitted agent. A new datacenter receives the certificate of its own CA, and no LAN gossip
 * addresses.
 */
export interface Admission {
	readonly kind: "server" | "client" | "datacenter";
	readonly datacenter: string;
	readonly domain: string;
	readonly authorities: readonly string[];
	readonly certificate: string;
	readonly gossipKey: string;
	readonly join: readonly string[];
	/** The RPC addresses (`host:port`) of some servers. */
	readonly servers: readonly string[];
	/** Absent if the agent is only renewing its certificate. */
	readonly tokens?: IdentityTokens;
	/** The secret with which balancers encrypt private keys. A renewal includes it only after it has been rotated. */
	readonly routesKey?: string;
	/** Absent for agents of the primary datacenter. */
	readonly primary?: PrimaryDatacenter;
	/** The CA's signing key. Sent only to new servers. */
	readonly authorityKey?: CaKey;
	/** Identifies the backup restore that created the cluster. Absent if the cluster was never restored. */
	readonly incarnation?: number;
	/** The current stage of securing a cluster that started without security. Absent in other clusters. */
	readonly stage?: ClusterStage;
}

export interface JoinResponse {
	/** Empty if the agent was admitted. */
	readonly error: string;
	/** Whether a retry may succeed, on another server or later on the same one. */
	readonly mayChange?: boolean;
	readonly admission?: Admission;
}

const requestFields = {
	tokenId: text,
	secret: text,
	agentToken: text,
	nodeId: text,
	node: text,
	publicKey: text,
	signature: text,
	clockMs: integer,
};
const requestBody = objectOf(requestFields);
const boundRequestBody = objectOf({ ...requestFields, binding: text, from: text, fromProof: text });
const emptyFields = { tokenId: "", secret: "", agentToken: "", nodeId: "", node: "", publicKey: "", signature: "" };

/** Decodes a request; absent fields are empty. Fails with `JSON_INVALID` or `JSON_FIELD_INVALID`. */
export function decodeJoinRequest(line: string): JoinRequest {
	return { ...emptyFields, clockMs: 0, ...decodeBody(line, requestBody) };
}

/** Like `decodeJoinRequest`, for a request that a server has forwarded. */
export function decodeBoundJoinRequest(line: string): BoundJoinRequest {
	return { ...emptyFields, binding: "", clockMs: 0, ...decodeBody(line, boundRequestBody) };
}

/**
 * Returns whether the request's signature proves that its sender holds the private key for `publicKey`. The signed
 * value must have the size of a channel binding, so that an attacker cannot substitute other data that was signed with
 * the key, such as a TLS handshake.
 */
export function hasValidSignature({ publicKey, signature, binding }: BoundJoinRequest): boolean {
	const signed = Buffer.from(binding, "base64");
	try {
		return signed.length === bindingBytes && verify("sha256", signed, publicKey, Buffer.from(signature, "base64"));
	} catch {
		// `publicKey` is not a valid public key.
		return false;
	}
}

/**
 * Returns an HMAC of the address that a new agent connected from. The server that accepted the connection sends it to
 * the leader, and only servers have `sealKey`. Without this proof, any agent could call the leader directly, get a
 * certificate for another machine's address, and impersonate that machine's HTTPS API.
 */
export function addressProof(
	{ binding, from = "" }: Pick<BoundJoinRequest, "binding" | "from">,
	sealKey: string,
): string {
	return createHmac("sha256", sealKey).update(`${binding} ${from}`).digest("base64");
}

/**
 * Returns the addresses that the agent's certificate may contain: the address that it connected from, if a server
 * vouches for it.
 */
export function provenAddresses(request: BoundJoinRequest, sealKey: string): readonly string[] {
	const { from = "", fromProof = "" } = request;
	const actual = Buffer.from(fromProof);
	const expected = Buffer.from(addressProof(request, sealKey));
	const isProven = isIP(from) !== 0 && actual.length === expected.length && timingSafeEqual(actual, expected);
	return isProven ? [from] : [];
}
