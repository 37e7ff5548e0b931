import { X509Certificate } from "node:crypto";
import { connect as connectTcp } from "node:net";
import { connect as connectTls } from "node:tls";

/** The validity period of a certificate that the agent uses. */
export interface CertificateFact {
	/** The file, or the port that presents the certificate. */
	readonly source: string;
	readonly notBeforeMs: number;
	readonly notAfterMs: number;
	/** Whether a server presents it to other agents. */
	readonly isServerCertificate: boolean;
}

/** Parses the first certificate in PEM data. Throws if there is no certificate. */
export function parseCertificateFact(source: string, pem: string | Buffer): CertificateFact {
	return toFact(source, new X509Certificate(pem));
}

const handshakeMsMax = 2_000;

/**
 * On the RPC port, the first byte of a connection selects its protocol. This value announces TLS without a client
 * certificate. With the usual value for TLS, the server would expect a certificate and log a rejected connection.
 */
const anonymousTlsMarker = 7;

/**
 * Reads the certificate that a TLS port presents. `isServerPort` is true for the RPC port, where a marker byte precedes
 * the handshake. Returns undefined if the port is unreachable or does not use TLS.
 */
export function readServedCertificate(
	host: string,
	port: number,
	{ source, isServerPort }: { readonly source: string; readonly isServerPort: boolean },
): Promise<CertificateFact | undefined> {
	return new Promise((resolve) => {
		const socket = connectTcp({ host, port });
		const giveUp = () => {
			socket.destroy();
			resolve(undefined);
		};
		socket.setTimeout(handshakeMsMax, giveUp);
		socket.on("error", giveUp);

		socket.once("connect", () => {
			if (isServerPort) socket.write(Uint8Array.of(anonymousTlsMarker));

			// Accept untrusted certificates, because only their dates are read.
			const tlsSocket = connectTls({ socket, rejectUnauthorized: false }, () => {
				const certificate = tlsSocket.getPeerX509Certificate();
				resolve(certificate && { ...toFact(source, certificate), isServerCertificate: isServerPort });
				// Close gracefully, because the server logs a failure unless it receives the end of the handshake.
				tlsSocket.resume().end();
			});
			tlsSocket.on("error", giveUp);
		});
	});
}

function toFact(source: string, { validFrom, validTo }: X509Certificate): CertificateFact {
	return { source, notBeforeMs: Date.parse(validFrom), notAfterMs: Date.parse(validTo), isServerCertificate: false };
}
