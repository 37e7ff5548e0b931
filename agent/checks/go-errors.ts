import { errorCode, errorMessage } from "../../lib/errors.ts";

/** Go's messages for system errors. Existing tools search check output for them. */
const goMessages: Readonly<Record<string, string>> = {
	ECONNREFUSED: "connect: connection refused",
	EHOSTUNREACH: "connect: no route to host",
	ENETUNREACH: "connect: network is unreachable",
	ECONNRESET: "read: connection reset by peer",
	EPIPE: "write: broken pipe",
	ETIMEDOUT: "i/o timeout",
};

/**
 * Formats a connection error as Consul does: `dial tcp 10.0.0.1:80: connect: connection refused`. Any other error keeps
 * its own message.
 */
export function formatDialError(network: "tcp" | "udp", target: string, error: unknown): string {
	const code = errorCode(error);

	// An `AggregateError` means that every address of the host was tried. The first error is the most useful one.
	const firstError = error instanceof AggregateError ? (error.errors[0] as unknown) : undefined;
	if (firstError !== undefined) return formatDialError(network, target, firstError);

	if (code === "ENOTFOUND" || code === "EAI_AGAIN") {
		const host = (error as { readonly hostname?: string }).hostname ?? target;
		const reason = code === "ENOTFOUND" ? "no such host" : "server misbehaving";
		return `dial ${network}: lookup ${host}: ${reason}`;
	}

	// OpenSSL reports "wrong version number" if the server does not speak TLS.
	if (errorMessage(error).includes("wrong version number"))
		return "tls: first record does not look like a TLS handshake";

	const reason = code === undefined ? undefined : goMessages[code];
	return reason === undefined ? errorMessage(error) : `dial ${network} ${target}: ${reason}`;
}
