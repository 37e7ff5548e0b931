import type { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { checkServerIdentity, connect, type SecureContext } from "node:tls";
import type { Connection } from "../env/index.ts";
import { assert, DiscoError } from "../errors.ts";
import { socketOf, wrapSocket } from "../node/index.ts";
import { explainCertificateError, explainHandshakeError, verifyErrorCode } from "./reasons.ts";

export interface ConnectTlsOptions {
	readonly context: SecureContext;
	/** The name that the peer's certificate must contain. If it is undefined, any name is accepted. */
	readonly serverName: string | undefined;
	/** Returns the reason to reject a certificate that has passed the other checks, or undefined to accept it. */
	readonly checkCertificate?: ((certificate: X509Certificate | undefined) => string | undefined) | undefined;
	readonly timeoutMs: number;
	readonly halfOpen: boolean;
	/**
	 * Returns the error to report if the server closes the connection without sending any data. With TLS 1.3, that is how
	 * a rejected client certificate shows up, because the handshake has already succeeded on our side.
	 */
	readonly onSilentEnd: () => DiscoError;
}

/**
 * Starts TLS on a `nodeNetwork` connection that has not been read from yet. The peer's certificate must be signed by
 * the CA in `context`. On failure, closes the connection and throws `CONNECT_TIMEOUT`, or `CONNECTION_REFUSED` with the
 * cause `TLS_FAILED`.
 */
export async function connectTls(connection: Connection, options: ConnectTlsOptions): Promise<Connection> {
	const { context, serverName, timeoutMs, halfOpen, onSilentEnd } = options;
	const rawSocket = socketOf(connection);
	assert(rawSocket !== undefined, "a connection of nodeNetwork");
	const { host, port } = connection.remote;

	// The result of the name check is saved, because Node does not throw it if `rejectUnauthorized` is false.
	let nameError: Error | undefined;
	const socket = connect({
		socket: rawSocket,
		secureContext: context,
		// We verify the certificate ourselves below, because Node would close the connection before we could read the
		// certificate for the error message.
		rejectUnauthorized: false,
		...(serverName === undefined
			? { checkServerIdentity: () => undefined }
			: {
					servername: serverName,
					checkServerIdentity: (_, certificate) => {
						nameError = checkServerIdentity(serverName, certificate);
						return nameError;
					},
				}),
	});

	const timeout = AbortSignal.timeout(timeoutMs);
	try {
		await once(socket, "secureConnect", { signal: timeout });
		if (nameError !== undefined) throw nameError;
		if (!socket.authorized)
			throw new DiscoError(
				"TLS_REFUSED",
				explainCertificateError(verifyErrorCode(socket), socket.getPeerX509Certificate()),
			);

		const refusal = options.checkCertificate?.(socket.getPeerX509Certificate());
		if (refusal !== undefined) throw new DiscoError("TLS_REFUSED", refusal);
		return wrapSocket(socket, halfOpen, onSilentEnd);
	} catch (error) {
		socket.on("error", () => undefined);
		socket.destroy();

		if (timeout.aborted)
			throw new DiscoError(
				"CONNECT_TIMEOUT",
				`${host}:${port} did not complete the TLS handshake within ${timeoutMs} ms`,
				{ cause: error, retryable: true },
			);

		const cause = new DiscoError("TLS_FAILED", explainHandshakeError(error), { cause: error });
		throw new DiscoError("CONNECTION_REFUSED", `TLS handshake with ${host}:${port} failed: ${cause.message}`, {
			cause,
			retryable: true,
		});
	}
}
