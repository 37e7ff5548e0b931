import { createHmac, timingSafeEqual, verify } from "node:crypto";
import { isIP } from "node:net";
import type { ClusterStage } from "../../../lib/api/index.ts";
import { decodeBody, integer, objectOf, text } from "../../../lib/json/index.ts";
import type { CaKey, IdentityTokens, PrimaryDatacenter } from "./identity.ts";

/** The protocol of a connection to the server port on which an agent without a certificate asks to join (ALPN). */
export const joinProtocol = "disco/join";
/** Label of the value that both sides derive from their connection. The new agent signs it, so a recorded request is useless. */
export const bindingLabel = "EXPORTER-disco-join";
export const bindingBytes = 32;
/** Maximum sizes of the request and the answer. */
export const requestBytesMax = 16 * 1024;
export const responseBytesMax = 256 * 1024;

/** One line of JSON from the new agent. */
export interface JoinRequest {
	/** ID and secret (base64) of the join token. */
	readonly tokenId: string;
	readonly secret: string;
	/** The agent's own token instead, for an agent whose certificate has expired. */
	readonly agentToken: string;
	readonly nodeId: string;
	readonly node: string;
	/** PEM. */
	readonly publicKey: string;
	/** Signature of the connection's value with the private key, in base64. */
	readonly signature: string;
	/** The agent's time, so that an error can name the difference. */
	readonly clockMs: number;
}

/** A request as a server passes it to the leader. */
export interface BoundJoinRequest extends JoinRequest {
	/** The value of the connection that the new agent has signed, in base64. */
	readonly binding: string;
	/** The address from which the agent has connected. */
	readonly from?: string;
	/** Proves that a server has seen this address: see `addressProof`. */
	readonly fromProof?: string;
}

/** The answer to an admitted agent. A new datacenter gets the certificate of its own authority, and no addresses for the gossip of agents. */
export interface Admission {
	readonly kind: "server" | "client" | "datacenter";
	readonly datacenter: string;
	readonly domain: string;
	readonly authorities: readonly string[];
	readonly certificate: string;
	readonly gossipKey: string;
	readonly join: readonly string[];
	/** `host:port` of some servers' server ports. */
	readonly servers: readonly string[];
	/** Absent if the agent only renews its certificate. */
	readonly tokens?: IdentityTokens;
	/** See `Identity.routesKey`. A renewal has it only after a rotation. */
	readonly routesKey?: string;
	/** Absent for agents of the primary datacenter. */
	readonly primary?: PrimaryDatacenter;
	/** Only for servers. */
	readonly authorityKey?: CaKey;
	/** See `Identity.incarnation`. */
	readonly incarnation?: number;
	/** See `Identity.stage`. */
	readonly stage?: ClusterStage;
}

export interface JoinResponse {
	/** Empty if the agent was admitted. */
	readonly error: string;
	/** Whether another server, or the same one later, may admit the agent. */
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
const absent = { tokenId: "", secret: "", agentToken: "", nodeId: "", node: "", publicKey: "", signature: "" };

/** Decodes a request; absent fields are empty. Fails with `JSON_INVALID` or `JSON_FIELD_INVALID`. */
export function decodeJoinRequest(line: string): JoinRequest {
	return { ...absent, clockMs: 0, ...decodeBody(line, requestBody) };
}

/** Like `decodeJoinRequest`, for a request that a server passes on. */
export function decodeBoundJoinRequest(line: string): BoundJoinRequest {
	return { ...absent, binding: "", clockMs: 0, ...decodeBody(line, boundRequestBody) };
}

/**
 * Returns whether the sender of a request has the private key of `publicKey`. The size of the signed value is checked, so that nothing else that
 * was signed with the key, such as a TLS handshake, can be used instead.
 */
export function isSigned({ publicKey, signature, binding }: BoundJoinRequest): boolean {
	const signed = Buffer.from(binding, "base64");
	try {
		return signed.length === bindingBytes && verify("sha256", signed, publicKey, Buffer.from(signature, "base64"));
	} catch {
		// It is not a public key.
		return false;
	}
}

/**
 * Returns a code with which the server that a new agent has connected to confirms its address to the leader. Without it, any agent could call the
 * leader itself, get a certificate for another machine's address, and pose as that machine's HTTPS API.
 */
export function addressProof(
	{ binding, from = "" }: Pick<BoundJoinRequest, "binding" | "from">,
	sealKey: string,
): string {
	return createHmac("sha256", sealKey).update(`${binding} ${from}`).digest("base64");
}

/** Returns the addresses that the agent's certificate may contain: the one from which it has connected, if a server confirms it. */
export function provenAddresses(request: BoundJoinRequest, sealKey: string): readonly string[] {
	const { from = "", fromProof = "" } = request;
	const [given, right] = [Buffer.from(fromProof), Buffer.from(addressProof(request, sealKey))];
	return isIP(from) !== 0 && given.length === right.length && timingSafeEqual(given, right) ? [from] : [];
}
