import type { X509Certificate } from "node:crypto";
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { critical, type Finding, warning } from "../../../status/text/finding.ts";
import { parseHost, parsePort, type Side } from "./side.ts";

const connectTimeoutMs = 3_000;
/** The first byte on an RPC connection, which announces a TLS handshake to a Consul or disco server. */
const tlsMarker = Uint8Array.of(3);

/** The fields of a server's certificate that determine whether other agents trust it. */
export interface ServerCertificate {
	readonly issuer: string;
	/** Names such as `DNS:server.dc1.consul`. */
	readonly names: readonly string[];
	readonly validToMs: number;
}

/**
 * Checks whether the other agents will trust the new leader's certificate, by comparing it with the old leader's, which
 * they are known to trust. `trustsBoth` is the user's assurance that every agent trusts both the old and the new CA.
 */
export async function* findCertificateObstacles(
	from: Side,
	to: Side,
	{ nowMs, trustsBoth }: { readonly nowMs: number; readonly trustsBoth: boolean },
): AsyncGenerator<Finding> {
	if (!from.usesTls || !to.usesTls) return;

	const [oldCertificate, newCertificate] = await Promise.all([from, to].map((side) => readLeaderCertificate(side)));
	if (oldCertificate === undefined || newCertificate === undefined) {
		const { leaderAddress } = oldCertificate === undefined ? from : to;
		yield warning(
			"CERTIFICATES_UNCHECKED",
			`cannot read the certificate of the server at ${leaderAddress} from this machine`,
			"make sure that all agents trust the CA of the new servers' certificates; otherwise they will reject the new servers",
		);
	} else yield* findTrustProblems(oldCertificate, newCertificate, { nowMs, trustsBoth });
}

/** Returns the reasons why agents that trust the old certificate may reject the new one. */
export function* findTrustProblems(
	oldCertificate: ServerCertificate,
	newCertificate: ServerCertificate,
	{ nowMs, trustsBoth }: { readonly nowMs: number; readonly trustsBoth: boolean },
): Generator<Finding> {
	if (newCertificate.validToMs < nowMs)
		yield critical(
			"CERTIFICATE_EXPIRED",
			"the new servers' certificate has expired, so the other agents would reject it",
			"renew the new servers' certificates",
		);

	if (oldCertificate.issuer !== newCertificate.issuer && !trustsBoth)
		yield critical(
			"AUTHORITY_DIFFERENT",
			`the new servers' certificate was issued by "${newCertificate.issuer}" and the old servers' by "${oldCertificate.issuer}", so the other agents may reject the new servers`,
			"issue the new servers' certificates from the old CA, or add -trusts-both if every agent's ca_file contains both CAs",
		);

	const missing = oldCertificate.names.filter(
		(name) => /^DNS:server\./.test(name) && !newCertificate.names.includes(name),
	);
	if (missing.length > 0)
		yield critical(
			"CERTIFICATE_NAME_MISSING",
			`the new servers' certificate is not valid for ${missing.map((name) => name.slice("DNS:".length)).join(", ")}, so agents with verify_server_hostname would reject it`,
			"reissue the new servers' certificates with the missing names (docs/reference/security.md#tls-with-your-own-certificates)",
		);
}

/** Reads the leader's certificate from its RPC port. Returns undefined if it cannot be read. */
function readLeaderCertificate({ leaderAddress, datacenter }: Side): Promise<ServerCertificate | undefined> {
	return new Promise((resolve) => {
		const socket = connect({ host: parseHost(leaderAddress), port: parsePort(leaderAddress) });
		const finish = (found?: X509Certificate) => {
			socket.destroy();
			resolve(found === undefined ? undefined : toServerCertificate(found));
		};

		socket.setTimeout(connectTimeoutMs, () => finish());
		socket.on("error", () => finish());
		socket.on("connect", () => {
			socket.write(tlsMarker);
			// Verification is off, because the certificate is only compared and nothing is sent to the server.
			const tlsSocket = connectTls({ socket, rejectUnauthorized: false, servername: `server.${datacenter}.consul` });
			tlsSocket.on("error", () => finish());
			tlsSocket.on("secureConnect", () => finish(tlsSocket.getPeerX509Certificate()));
		});
	});
}

function toServerCertificate({ issuer, subjectAltName, validTo }: X509Certificate): ServerCertificate {
	return {
		issuer: issuer.replaceAll("\n", ", "),
		names: (subjectAltName ?? "").split(", "),
		validToMs: Date.parse(validTo),
	};
}
