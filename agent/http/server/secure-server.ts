import type { Server as HttpServer, RequestListener, ServerOptions } from "node:http";
import { createServer } from "node:https";
import type { Server } from "node:tls";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { serverOptions } from "../../../lib/tls/index.ts";
import type { HttpTls } from "../handler/options.ts";

/**
 * Creates a server for HTTP/1.1 over TLS. If a handshake fails, the connection is closed and the failure is logged at
 * debug level.
 */
export function createSecureServer(
	options: ServerOptions,
	tls: HttpTls,
	listener: RequestListener,
	logger: Logger,
): HttpServer {
	const server = createServer(
		{ ...options, ...secureOptions(tls), handshakeTimeout: tls.handshakeTimeoutMs },
		listener,
	);

	server.on("tlsClientError", (error, socket) => {
		logger.debug("TLS handshake failed", { from: socket.remoteAddress ?? "", error: handshakeFailure(error) });
		socket.destroy();
	});
	return server;
}

/** Returns Node's options for a server that speaks HTTP/1.1 over TLS. */
function secureOptions({ files, verifyIncoming }: HttpTls) {
	return {
		...serverOptions(files),
		requestCert: verifyIncoming,
		rejectUnauthorized: verifyIncoming,
		ALPNProtocols: ["http/1.1"],
	};
}

/** Replaces the TLS settings that apply to new connections. */
export function replaceTls(server: object, tls: HttpTls): void {
	const secure = server as Server & Pick<ReturnType<typeof secureOptions>, "requestCert" | "rejectUnauthorized">;
	const { requestCert, rejectUnauthorized, ...context } = secureOptions(tls);
	secure.setSecureContext(context);
	// Node reads these two properties for each new connection, but has no official API to change them. A test checks that
	// assigning them still works.
	secure.requestCert = requestCert;
	secure.rejectUnauthorized = rejectUnauthorized;
}

/**
 * Returns why a handshake failed: OpenSSL's own reason if there is one, such as `peer did not return a certificate`.
 */
function handshakeFailure(error: Error): string {
	return "reason" in error && typeof error.reason === "string" ? error.reason : errorMessage(error);
}
