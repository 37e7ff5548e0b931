import { createHash, createPublicKey, generateKeyPairSync, type KeyObject, sign, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { type ConnectionOptions, connect, type DetailedPeerCertificate, type TLSSocket } from "node:tls";
import { ByteQueue } from "../../../lib/collections/byte-queue.ts";
import { describeDuration } from "../../../lib/duration.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { exportPublicKey } from "../../../lib/x509/index.ts";
import type { JoinToken } from "./join-token.ts";
import {
	type Admission,
	bindingBytes,
	bindingLabel,
	type JoinRequest,
	type JoinResponse,
	joinProtocol,
	responseBytesMax,
} from "./messages.ts";

/** Timeout for connecting to a server, and again for its response. */
const timeoutMs = 10_000;
/** Errors mention a clock difference only if it is larger than this. */
const clockDifferenceMsMax = 60_000;
/** Error codes that a wrong clock can cause. */
const clockErrorCodes: ReadonlySet<string> = new Set(["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID"]);

/** Error codes for a certificate from an untrusted CA. */
const untrustedCaCodes: ReadonlySet<string> = new Set([
	"SELF_SIGNED_CERT_IN_CHAIN",
	"DEPTH_ZERO_SELF_SIGNED_CERT",
	"CERT_SIGNATURE_FAILURE",
	"UNABLE_TO_GET_ISSUER_CERT",
	"UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
	"UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

const unreachableCodes: ReadonlySet<string> = new Set(["EHOSTUNREACH", "ENETUNREACH", "ECONNREFUSED"]);

/** An agent that requests a certificate, either to join the cluster or to renew its current one. */
export interface Applicant {
	readonly node: string;
	readonly nodeId: string;
	readonly privateKey: KeyObject;
}

/** Creates a new agent's private key, which never leaves the machine. */
export function createAgentKey(): KeyObject {
	return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

/** Returns the hash that identifies a CA in join tokens: the SHA-256 of its public key. */
export function caHash(certificate: string): Uint8Array {
	return createHash("sha256")
		.update(createPublicKey(certificate).export({ type: "spki", format: "der" }))
		.digest();
}

/**
 * Requests admission from the servers in a join token, one after the other. The secret is sent only to a server that
 * has proved its membership with a certificate from the token's CA. Fails with `JOIN_FAILED`, whose message lists each
 * server's error.
 */
export function requestJoin(token: JoinToken, applicant: Applicant): Promise<Admission> {
	const credentials = { tokenId: token.id, secret: Buffer.from(token.secret).toString("base64"), agentToken: "" };
	return tryServers(token.servers, async (address) => {
		const ca = await findCa(address, token);
		return requestAdmission(address, { ...token, authorities: [ca] }, applicant, credentials);
	});
}

/**
 * Requests a new certificate with the agent's own ACL token. This works even after the old certificate has expired.
 * Fails like `requestJoin`.
 */
export function askToRenew(
	cluster: Cluster,
	servers: readonly string[],
	applicant: Applicant,
	agentToken: string,
): Promise<Admission> {
	return tryServers(servers, async (address) => {
		try {
			return await requestAdmission(address, cluster, applicant, { tokenId: "", secret: "", agentToken });
		} catch (error) {
			if (!untrustedCaCodes.has(errorCode(error) ?? "")) throw error;
			throw new Error(
				"this agent does not trust the server's CA. Either the server belongs to another cluster, or a compromised CA was replaced while this agent was offline. Join again with a new token and an empty data directory",
			);
		}
	});
}

/**
 * Tries each server in turn until one admits the agent. The error messages in this file do not name the server,
 * because this function prefixes each with the server's address.
 */
async function tryServers(
	servers: readonly string[],
	tryServer: (address: string) => Promise<Admission>,
): Promise<Admission> {
	/** The addresses that failed, grouped by error message. */
	const failures = new Map<string, readonly string[]>();
	for (const address of servers) {
		try {
			return await tryServer(address);
		} catch (error) {
			// A rejection is final, because the other servers would decide the same.
			if (error instanceof DiscoError && error.code === "JOIN_REFUSED") throw error;
			const reason = errorMessage(error);
			failures.set(reason, [...(failures.get(reason) ?? []), address]);
		}
	}

	const text = [...failures].map(([reason, addresses]) => `${addresses.join(", ")}: ${reason}`).join("; ");
	throw new DiscoError("JOIN_FAILED", `no server admitted this agent: ${text}`, { retryable: true });
}

/**
 * Returns the CA certificate whose hash is in the join token, from the chain that a server presents. The connection is
 * not verified yet, so nothing is sent over it.
 */
async function findCa(address: string, token: JoinToken): Promise<string> {
	const socket = await connectTls(address, { rejectUnauthorized: false });
	const presented = collectChain(socket.getPeerCertificate(true));
	socket.end();

	const expectedHash = Buffer.from(token.authorityHash);
	const ca = presented.find((certificate) => expectedHash.equals(caHash(certificate.toString())));
	if (ca === undefined)
		throw new Error(
			"the server has a different CA, so it does not belong to the cluster that issued this token; nothing was sent",
		);

	const behindMs = Date.parse(ca.validFrom) - Date.now();
	if (behindMs > 0)
		throw new Error(
			`this machine's clock is at least ${describeDuration(behindMs)} behind the servers' clocks; correct the clock and try again`,
		);
	return ca.toString();
}

/** The facts by which an agent recognizes the servers of its cluster. */
export interface Cluster {
	readonly authorities: readonly string[];
	readonly datacenter: string;
	readonly domain: string;
}

/** Sends a join request to one server, after verifying the server's certificate against the cluster's CAs. */
async function requestAdmission(
	address: string,
	{ authorities, datacenter, domain }: Cluster,
	applicant: Applicant,
	credentials: Pick<JoinRequest, "tokenId" | "secret" | "agentToken">,
): Promise<Admission> {
	const socket = await connectTls(address, {
		ca: [...authorities],
		// Accept a trusted certificate that is not self-signed. After a rotation, the server may present the join token's
		// CA only as a certificate that the previous CA has cross-signed.
		allowPartialTrustChain: true,
		rejectUnauthorized: true,
		// Only server certificates contain this name. Without this check, a client of the same cluster could impersonate a
		// server.
		servername: `server.${datacenter}.${domain}`,
	});

	// Sign a value that is unique to this TLS connection, which proves possession of the key and prevents replays.
	const binding = socket.exportKeyingMaterial(bindingBytes, bindingLabel, Buffer.alloc(0));
	const publicKey = exportPublicKey(applicant.privateKey);
	const request: JoinRequest = {
		...credentials,
		nodeId: applicant.nodeId,
		node: applicant.node,
		publicKey,
		signature: sign("sha256", binding, applicant.privateKey).toString("base64"),
		clockMs: Date.now(),
	};

	socket.write(`${JSON.stringify(request)}\n`);
	const { error, mayChange, admission } = parseResponse(await readResponse(socket));
	// A plain error makes the caller try the next server, whereas `JOIN_REFUSED` is final.
	if (admission === undefined) throw mayChange === true ? new Error(error) : new DiscoError("JOIN_REFUSED", error);

	const certificate = new X509Certificate(admission.certificate);
	if (!certificate.checkPrivateKey(applicant.privateKey))
		throw new Error("the server signed a certificate for a different key");
	const aheadMs = Date.parse(certificate.validFrom) - Date.now();
	if (aheadMs > 0)
		throw new Error(
			`the server's clock is at least ${describeDuration(aheadMs)} ahead of this machine's, so the new certificate is not valid yet; correct the clocks and try again`,
		);
	return admission;
}

function parseResponse(text: string): JoinResponse {
	try {
		return JSON.parse(text) as JoinResponse;
	} catch {
		// Do not include the parser's message, because it would quote part of the response, which contains secrets.
		throw new Error("the server's response is incomplete");
	}
}

async function connectTls(address: string, options: ConnectionOptions): Promise<TLSSocket> {
	const { hostname, port } = new URL(`tcp://${address}`);
	const socket = connect({
		host: hostname.replace(/^\[|\]$/g, ""),
		port: Number(port),
		minVersion: "TLSv1.3",
		ALPNProtocols: [joinProtocol],
		...options,
	});

	const timeout = AbortSignal.timeout(timeoutMs);
	try {
		await once(socket, "secureConnect", { signal: timeout });
	} catch (error) {
		socket.on("error", () => undefined);
		socket.destroy();

		if (timeout.aborted)
			throw new Error(`the server did not respond within ${timeoutMs / 1_000} s; ${unreachableAdvice(port)}`);

		const code = errorCode(error) ?? "";
		if (unreachableCodes.has(code)) throw new Error(`${errorMessage(error)}; ${unreachableAdvice(port)}`);
		if (clockErrorCodes.has(code))
			throw new Error(
				`${errorMessage(error)} according to this machine's clock (${new Date().toISOString()}); is the clock correct?`,
			);
		throw error;
	}

	if (socket.alpnProtocol === joinProtocol) return socket;
	socket.destroy();
	throw new Error(
		"the server does not accept new agents; is this the server port of a cluster created with disco cluster init?",
	);
}

function unreachableAdvice(port: string): string {
	return (
		`check that the server is running and that TCP port ${port} is open. If other machines cannot reach this address, restart the server with -bind=ADDRESS ` +
		"(or -advertise=ADDRESS if the server is behind NAT). After changing the address, create a new join token, because tokens contain the server's address"
	);
}

async function readResponse(socket: TLSSocket): Promise<string> {
	const timer = setTimeout(() => socket.destroy(new Error("the server did not respond")), timeoutMs);
	const chunks = new ByteQueue();

	try {
		for await (const chunk of socket) {
			chunks.push(chunk as Buffer);
			if (chunks.sizeBytes > responseBytesMax) throw new Error("the server's response is too long");
		}
	} finally {
		clearTimeout(timer);
	}

	if (chunks.sizeBytes === 0) throw new Error("the server closed the connection without responding");
	return chunks.takeAll().toString();
}

/** Returns the certificates of a chain, starting with the leaf. Stops at a self-signed one, which is its own issuer. */
function collectChain(leaf: DetailedPeerCertificate): readonly X509Certificate[] {
	const chain: X509Certificate[] = [];
	const seen = new Set<DetailedPeerCertificate>();
	for (let each: DetailedPeerCertificate | undefined = leaf; each?.raw !== undefined && !seen.has(each); ) {
		seen.add(each);
		chain.push(new X509Certificate(each.raw));
		each = each.issuerCertificate;
	}
	return chain;
}

/**
 * Returns a note about the difference between two clocks, to append to an error message. It is empty if the difference
 * is small, or if the other side did not send its time (`theirsMs` is 0).
 */
export function clockHint(theirsMs: number, oursMs: number): string {
	const differenceMs = Math.abs(theirsMs - oursMs);
	if (theirsMs === 0 || differenceMs <= clockDifferenceMsMax) return "";
	return ` (the clocks differ by ${describeDuration(differenceMs)})`;
}
