import { createHash, createPublicKey, generateKeyPairSync, type KeyObject, sign, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { type ConnectionOptions, connect, type DetailedPeerCertificate, type TLSSocket } from "node:tls";
import { duration } from "../../../lib/api/verdict/duration.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { publicKeyOf } from "../../../lib/x509/index.ts";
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

const attemptMsMax = 10_000;
/** Clocks that differ by more than this are named in errors. */
const clockDifferenceMsMax = 60_000;
/** Codes of errors that a wrong clock can cause. */
const clockFaults: ReadonlySet<string> = new Set(["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID"]);

/** Codes of errors for a certificate whose authority is not trusted. */
const foreignFaults: ReadonlySet<string> = new Set([
	"SELF_SIGNED_CERT_IN_CHAIN",
	"DEPTH_ZERO_SELF_SIGNED_CERT",
	"CERT_SIGNATURE_FAILURE",
	"UNABLE_TO_GET_ISSUER_CERT",
	"UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
	"UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

const unreachableCodes: ReadonlySet<string> = new Set(["EHOSTUNREACH", "ENETUNREACH", "ECONNREFUSED"]);

/** A new agent. */
export interface Applicant {
	readonly node: string;
	readonly nodeId: string;
	readonly privateKey: KeyObject;
}

/** Creates the key of a new agent. It never leaves the machine. */
export function createAgentKey(): KeyObject {
	return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

/** Returns the hash by which join tokens name an authority: SHA-256 of its public key. */
export function caHash(certificate: string): Uint8Array {
	return createHash("sha256")
		.update(createPublicKey(certificate).export({ type: "spki", format: "der" }))
		.digest();
}

/**
 * Asks the servers of a join token for admission, one after the other. The secret is sent only to a server that has proved, with a certificate
 * of the authority in the token, that it belongs to the cluster. Fails with `JOIN_FAILED`, which says what every server answered.
 */
export function askToJoin(token: JoinToken, applicant: Applicant): Promise<Admission> {
	const credentials = { tokenId: token.id, secret: Buffer.from(token.secret).toString("base64"), agentToken: "" };
	return askServers(token.servers, async (address) => {
		const ca = await findCa(address, token);
		return ask(address, { ...token, authorities: [ca] }, applicant, credentials);
	});
}

/** Asks for a new certificate with the agent's own token. It also works after the old certificate has expired. Fails like `askToJoin`. */
export function askToRenew(
	cluster: Cluster,
	servers: readonly string[],
	applicant: Applicant,
	agentToken: string,
): Promise<Admission> {
	return askServers(servers, async (address) => {
		try {
			return await ask(address, cluster, applicant, { tokenId: "", secret: "", agentToken });
		} catch (error) {
			if (!foreignFaults.has(errorCode(error) ?? "")) throw error;
			throw new Error(
				"the authority was replaced after a theft while this agent was off, or the server belongs to another cluster; join again with a new token and an empty data directory",
			);
		}
	});
}

async function askServers(
	servers: readonly string[],
	askOne: (address: string) => Promise<Admission>,
): Promise<Admission> {
	/** The addresses by what is wrong with them. */
	const faults = new Map<string, readonly string[]>();
	for (const address of servers) {
		try {
			return await askOne(address);
		} catch (error) {
			// The server has decided, and others would decide alike.
			if (error instanceof DiscoError && error.code === "JOIN_REFUSED") throw error;
			const why = errorMessage(error);
			faults.set(why, [...(faults.get(why) ?? []), address]);
		}
	}
	const text = [...faults].map(([why, addresses]) => `${addresses.join(", ")}: ${why}`).join("; ");
	throw new DiscoError("JOIN_FAILED", `no server admitted this agent: ${text}`, { retryable: true });
}

/** Reads the certificates that a server shows, without sending anything, and returns the authority that the token names. */
async function findCa(address: string, token: JoinToken): Promise<string> {
	const socket = await open(address, { rejectUnauthorized: false });
	const shown = chainOf(socket.getPeerCertificate(true));
	socket.end();
	const wanted = Buffer.from(token.authorityHash);
	const ca = shown.find((certificate) => wanted.equals(caHash(certificate.toString())));
	if (ca === undefined)
		throw new Error("it does not belong to the cluster of this token (its authority is another one); nothing was sent");
	const sinceMs = Date.parse(ca.validFrom) - Date.now();
	if (sinceMs > 0)
		throw new Error(`this machine's clock is at least ${duration(sinceMs)} behind the servers'; set it, and try again`);
	return ca.toString();
}

/** How an agent recognises the servers of its cluster. */
export interface Cluster {
	readonly authorities: readonly string[];
	readonly datacenter: string;
	readonly domain: string;
}

async function ask(
	address: string,
	{ authorities, datacenter, domain }: Cluster,
	applicant: Applicant,
	credentials: Pick<JoinRequest, "tokenId" | "secret" | "agentToken">,
): Promise<Admission> {
	const socket = await open(address, {
		ca: [...authorities],
		// The authority in a join token may be known only by a certificate that a former authority has signed.
		allowPartialTrustChain: true,
		rejectUnauthorized: true,
		// Without this, a client of the same cluster could pose as a server.
		servername: `server.${datacenter}.${domain}`,
	});
	const binding = socket.exportKeyingMaterial(bindingBytes, bindingLabel, Buffer.alloc(0));
	const publicKey = publicKeyOf(applicant.privateKey);
	const request: JoinRequest = {
		...credentials,
		nodeId: applicant.nodeId,
		node: applicant.node,
		publicKey,
		signature: sign("sha256", binding, applicant.privateKey).toString("base64"),
		clockMs: Date.now(),
	};
	socket.write(`${JSON.stringify(request)}\n`);
	const { error, mayChange, admission } = answerOf(await textOf(socket));
	if (admission === undefined) throw mayChange === true ? new Error(error) : new DiscoError("JOIN_REFUSED", error);
	const certificate = new X509Certificate(admission.certificate);
	if (!certificate.checkPrivateKey(applicant.privateKey)) throw new Error("it signed a certificate for another key");
	const aheadMs = Date.parse(certificate.validFrom) - Date.now();
	if (aheadMs > 0)
		throw new Error(
			`its clock is at least ${duration(aheadMs)} ahead of this machine's, so the new certificate is not valid yet; set the clocks, and try again`,
		);
	return admission;
}

function answerOf(text: string): JoinResponse {
	try {
		return JSON.parse(text) as JoinResponse;
	} catch {
		// The parser's message would contain a part of the answer, which has secrets.
		throw new Error("its answer is incomplete");
	}
}

async function open(address: string, options: ConnectionOptions): Promise<TLSSocket> {
	const { hostname, port } = new URL(`tcp://${address}`);
	const socket = connect({
		host: hostname.replace(/^\[|\]$/g, ""),
		port: Number(port),
		minVersion: "TLSv1.3",
		ALPNProtocols: [joinProtocol],
		...options,
	});
	const timeout = AbortSignal.timeout(attemptMsMax);
	try {
		await once(socket, "secureConnect", { signal: timeout });
	} catch (error) {
		socket.on("error", () => undefined);
		socket.destroy();
		if (timeout.aborted)
			throw new Error(`it did not answer within ${attemptMsMax / 1_000} s; ${unreachableAdvice(port)}`);
		if (unreachableCodes.has(errorCode(error) ?? ""))
			throw new Error(`${errorMessage(error)}; ${unreachableAdvice(port)}`);
		throw clockFaults.has(errorCode(error) ?? "")
			? new Error(`${errorMessage(error)} by this machine's clock (${new Date().toISOString()}); is it right?`)
			: error;
	}
	if (socket.alpnProtocol === joinProtocol) return socket;
	socket.destroy();
	throw new Error("it does not accept new agents; is this the server port of a cluster from disco cluster init?");
}

function unreachableAdvice(port: string): string {
	return (
		`check that it runs, and that TCP port ${port} is open. If other machines cannot reach this address, restart that server with -bind=ADDRESS, ` +
		"or behind NAT with -advertise=ADDRESS; join tokens contain the address, so create a new one"
	);
}

async function textOf(socket: TLSSocket): Promise<string> {
	const timer = setTimeout(() => socket.destroy(new Error("it did not answer")), attemptMsMax);
	const pieces: Buffer[] = [];
	let sizeBytes = 0;
	try {
		for await (const piece of socket) {
			pieces.push(piece as Buffer);
			sizeBytes += (piece as Buffer).length;
			if (sizeBytes > responseBytesMax) throw new Error("its answer is too long");
		}
	} finally {
		clearTimeout(timer);
	}
	if (sizeBytes === 0) throw new Error("it closed the connection without an answer");
	return Buffer.concat(pieces).toString();
}

/** Returns the certificates of a chain. The last one is its own issuer. */
function chainOf(leaf: DetailedPeerCertificate): readonly X509Certificate[] {
	const chain: X509Certificate[] = [];
	const seen = new Set<DetailedPeerCertificate>();
	for (let each: DetailedPeerCertificate | undefined = leaf; each?.raw !== undefined && !seen.has(each); ) {
		seen.add(each);
		chain.push(new X509Certificate(each.raw));
		each = each.issuerCertificate;
	}
	return chain;
}

/** Returns a clause about the difference of two clocks, or an empty text if it is small. */
export function clockHint(theirsMs: number, oursMs: number): string {
	const differenceMs = Math.abs(theirsMs - oursMs);
	if (theirsMs === 0 || differenceMs <= clockDifferenceMsMax) return "";
	return ` (the clocks differ by ${duration(differenceMs)})`;
}
