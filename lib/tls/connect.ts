import { once } from "node:events";
import { checkServerIdentity, connect, type SecureContext } from "node:tls";
import type { Connection } from "../env/index.ts";
import { assert, DiscoError } from "../errors.ts";
import { connectionOf, socketOf } from "../node/index.ts";
import { certificateFault, faultOf, handshakeFault } from "./reasons.ts";

export interface ConnectTlsOptions {
	readonly context: SecureContext;
	/** The name that the peer's certificate must contain. If it is undefined, any name is accepted. */
	readonly serverName: string | undefined;
	readonly timeoutMs: number;
	readonly halfOpen: boolean;
	/**
	 * See `wrapSocket`. With TLS 1.3, the handshake succeeds on our side even if the server rejects our certificate. The
	 * server then closes the connection.
	 */
	readonly onSilentEnd: () => DiscoError;
}

/**
 * Starts TLS on a `nodeNetwork` connection that has not been read from yet. The peer's certificate must be signed by
 * the CA in `context`. On failure, closes the connection and throws `CONNECTION_REFUSED` or `CONNECT_TIMEOUT`.
 */
export async function connectTls(connection: Connection, options: ConnectTlsOptions): Promise<Connection> {
	const { context, serverName, timeoutMs, halfOpen, onSilentEnd } = options;
	const under = socketOf(connection);
	assert(under !== undefined, "a connection of nodeNetwork");
	const { host, port } = connection.remote;

	let nameFault: Error | undefined;
	const socket = connect({
		socket: under,
		secureContext: context,
		// We verify the certificate ourselves below, because Node would close the connection before we could read the
		// certificate for the error message.
		rejectUnauthorized: false,
		...(serverName === undefined
			? { checkServerIdentity: () => undefined }
			: {
					servername: serverName,
					checkServerIdentity: (_, certificate) => {
						nameFault = checkServerIdentity(serverName, certificate);
						return nameFault;
					},
				}),
	});

	const timeout = AbortSignal.timeout(timeoutMs);
	try {
		await once(socket, "secureConnect", { signal: timeout });
		if (nameFault !== undefined) throw nameFault;
		if (!socket.authorized)
			throw new DiscoError("TLS_REFUSED", certificateFault(faultOf(socket), socket.getPeerX509Certificate()));
		return connectionOf(socket, halfOpen, onSilentEnd);
	} catch (error) {
		socket.on("error", () => undefined);
		socket.destroy();

		const options = { cause: error, retryable: true };
		if (timeout.aborted)
			throw new DiscoError(
				"CONNECT_TIMEOUT",
				`${host}:${port} did not complete the TLS handshake within ${timeoutMs} ms`,
				options,
			);
		throw new DiscoError(
			"CONNECTION_REFUSED",
			`TLS handshake with ${host}:${port} failed: ${handshakeFault(error)}`,
			options,
		);
	}
}
