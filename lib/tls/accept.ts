import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { createServer, type TLSSocket } from "node:tls";
import type { Connection } from "../env/index.ts";
import { assert, DiscoError } from "../errors.ts";
import { socketOf, wrapSocket } from "../node/index.ts";
import { contextOptions, type TlsFiles } from "./files.ts";
import { explainCertificateError, explainHandshakeError, verifyErrorCode } from "./reasons.ts";

/** An accepted TLS connection, with information about the peer. */
export interface AcceptedTls {
	readonly connection: Connection;
	/** The peer's certificate, or undefined if it did not present one that our CA has signed. */
	readonly certificate: X509Certificate | undefined;
	/** Why `certificate` is undefined. Empty if there is a certificate. */
	readonly certificateProblem: string;
	/** The protocol that was negotiated with ALPN. */
	readonly protocol: string | undefined;
	/** Returns bytes that only the two sides of this connection can derive (RFC 5705). */
	readonly exportKey: (sizeBytes: number, label: string) => Uint8Array;
}

/** The server side of TLS, for connections that were accepted by other code. */
export interface TlsAcceptor {
	/**
	 * Performs the TLS handshake on a `nodeNetwork` connection that was accepted with `halfOpen`, after skipping
	 * `skipBytes` bytes. Peers without a valid certificate are accepted too, and the caller decides what to do with them.
	 * On failure, closes the connection and throws `TLS_FAILED`.
	 */
	accept(connection: Connection, options: { readonly skipBytes: number }): Promise<AcceptedTls>;
	/** Switches to new files, starting with the next handshake. */
	replace(files: TlsFiles): void;
}

interface PendingHandshake {
	readonly done: (socket: TLSSocket) => void;
	readonly fail: (error: unknown) => void;
}

/**
 * Creates an acceptor. Sessions are never resumed, so every peer presents its certificate, which is checked against the
 * current CA. (Go's clients do not resume sessions, and agents keep their connections open.)
 */
export function createTlsAcceptor(
	files: TlsFiles,
	options: {
		readonly protocols: readonly string[];
		/** The handshake timeout. 0 selects Node's default of 120 s. */
		readonly handshakeTimeoutMs: number;
	},
): TlsAcceptor {
	/**
	 * The handshakes in progress, keyed by the peer's host and port, because Node offers no other way to find the raw
	 * socket behind a TLS socket.
	 */
	const pendingHandshakes = new Map<string, PendingHandshake>();
	const server = createServer({
		...contextOptions(files),
		requestCert: true,
		rejectUnauthorized: false,
		ALPNProtocols: [...options.protocols],
		handshakeTimeout: options.handshakeTimeoutMs,
	});

	server.on("secureConnection", (socket) => pendingHandshakes.get(peerKey(socket))?.done(socket));
	server.on("tlsClientError", (error, socket) => {
		pendingHandshakes.get(peerKey(socket))?.fail(error);
		socket.destroy();
	});

	return {
		replace: (next) => server.setSecureContext(contextOptions(next)),
		async accept(connection, { skipBytes }) {
			const rawSocket = socketOf(connection);
			assert(rawSocket !== undefined, "a connection of nodeNetwork");
			const key = peerKey(rawSocket);

			if (skipBytes > 0) rawSocket.read(skipBytes);
			// Do not wait for a peer that closes its side during the handshake.
			rawSocket.allowHalfOpen = false;

			try {
				const socket = await new Promise<TLSSocket>((done, fail) => {
					pendingHandshakes.set(key, { done, fail });
					rawSocket.once("close", () => fail(Object.assign(new Error("closed"), { code: "ECONNRESET" })));
					// This is Node's documented way to hand a connection to a TLS server.
					server.emit("connection", rawSocket);
				});
				return toAcceptedTls(socket);
			} catch (error) {
				throw new DiscoError("TLS_FAILED", explainHandshakeError(error), { cause: error, retryable: true });
			} finally {
				pendingHandshakes.delete(key);
			}
		},
	};
}

function toAcceptedTls(socket: TLSSocket): AcceptedTls {
	const peerCertificate = socket.getPeerX509Certificate();
	// The connection was accepted as half-open, which was only turned off for the handshake.
	socket.allowHalfOpen = true;
	const isTrusted = peerCertificate !== undefined && socket.authorized;

	const explainDistrust = () =>
		peerCertificate === undefined
			? "it did not present a certificate"
			: explainCertificateError(verifyErrorCode(socket), peerCertificate);

	return {
		connection: wrapSocket(socket, socket.allowHalfOpen),
		certificate: isTrusted ? peerCertificate : undefined,
		certificateProblem: isTrusted ? "" : explainDistrust(),
		protocol: socket.alpnProtocol || undefined,
		exportKey: (sizeBytes, label) => socket.exportKeyingMaterial(sizeBytes, label, Buffer.alloc(0)),
	};
}

function peerKey({ remoteAddress = "", remotePort = 0 }: Socket): string {
	return `${remoteAddress} ${remotePort}`;
}
