import type { Clock, Connection } from "../../../lib/env/index.ts";
import { createDeadlines } from "../../util/deadlines.ts";
import { ConnectionStream } from "../wire/connection-stream.ts";
import { methods } from "../wire/methods.ts";
import { RpcStream } from "../wire/rpc-stream.ts";

const replyTimeoutMs = 10_000;

/**
 * A client agent's first certificate (`auto_encrypt`), and what it needs to verify servers. Certificates are in PEM
 * format.
 */
export interface FirstCertificate {
	readonly certificate: string;
	/** The CA certificates that the agent should trust. */
	readonly authorities: readonly string[];
	readonly verifyServerHostname: boolean;
}

/**
 * Requests a client agent's first certificate from a server, by sending it a certificate signing request (CSR). The
 * connection must have been opened with the byte `firstBytes.tlsWithoutCertificate`, because the agent cannot
 * authenticate with a certificate yet. Fails with the same errors as `RpcStream.call`.
 */
export async function requestFirstCertificate(
	connection: Connection,
	request: { readonly csr: string; readonly datacenter: string; readonly token: string },
	clock: Clock,
): Promise<FirstCertificate> {
	const stream = new RpcStream(new ConnectionStream(connection), createDeadlines(clock));
	const argument = { CSR: request.csr, Datacenter: request.datacenter, Token: request.token };
	const reply = await stream.call(methods.autoEncryptSign, argument, { timeoutMs: replyTimeoutMs });

	const roots = (reply.ConnectCARoots.Roots ?? []).map(({ RootCert: root }) => root);
	return {
		certificate: reply.IssuedCert.CertPEM,
		authorities: [...new Set([...(reply.ManualCARoots ?? []), ...roots])],
		verifyServerHostname: reply.VerifyServerHostname,
	};
}
