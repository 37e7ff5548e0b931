import { STATUS_CODES } from "node:http";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { aclDenialAdvice } from "./denial-advice.ts";

/** The agent responded with an error status. The error code is `HTTP_STATUS`. */
export class HttpStatusError extends DiscoError {
	readonly status: number;
	/** The response body, truncated to 1,000 characters. */
	readonly body: string;
	/** @internal The path of the request, or an empty string if it is unknown. */
	readonly path: string;

	constructor(status: number, body: string, summary: string, path = "") {
		const excerpt = body.trim().slice(0, 1000);
		const advice = status === 403 ? aclDenialAdvice(excerpt) : "";
		const reason = excerpt === "" ? (STATUS_CODES[status] ?? "no reason given") : excerpt.replaceAll("\n", " ");

		super("HTTP_STATUS", `${summary}: ${reason}${advice}`, { retryable: status >= 500 || status === 429 });
		this.status = status;
		this.body = excerpt;
		this.path = path;
	}
}

/** Returns the error for a response with an unexpected status. */
export function statusError(
	address: string,
	method: string,
	path: string,
	response: { readonly status: number; readonly body: Buffer },
): HttpStatusError {
	const text = response.body.subarray(0, 4000).toString("utf8");
	return new HttpStatusError(
		response.status,
		text,
		`the agent at ${address} responded with ${response.status} to ${method} ${path}`,
		path,
	);
}

/** Returns whether an error is an `HttpStatusError` with this status. */
export function isHttpStatus(thrown: unknown, status: number): thrown is HttpStatusError {
	return thrown instanceof HttpStatusError && thrown.status === status;
}

/** The codes of the client's errors. */
export type ClientErrorCode =
	/** The connection failed or was lost. Can be retried. */
	| "AGENT_UNREACHABLE"
	/** The agent did not respond in time. Can be retried. */
	| "REQUEST_TIMEOUT"
	/** The caller's `signal` was aborted. */
	| "REQUEST_ABORTED"
	/** The agent responded with an error status (an `HttpStatusError`). Can be retried if the status is 429 or 5xx. */
	| "HTTP_STATUS"
	| "TLS_FAILED"
	| "TLS_FILE_UNREADABLE"
	/** The response is not valid HTTP or JSON. */
	| "ANSWER_INVALID"
	| "ANSWER_TOO_LARGE"
	| "ADDRESS_INVALID"
	| "KV_KEY_EMPTY"
	/** The value that `kv.getJson` read is not JSON. */
	| "KV_VALUE_INVALID"
	/** Other clients changed the key during every attempt of `kv.update`. Can be retried. */
	| "KV_BUSY"
	/** The lock's key is in use for something else, or the semaphore has a different holder limit. */
	| "LOCK_CONFLICT"
	/** A change stream failed. This error and the next two are only passed to `onError`. */
	| "STREAM_FAILED"
	| "STREAM_ENDED"
	| "STREAM_SILENT"
	/** The `read` function of a watch failed. */
	| "WATCH_READ_FAILED"
	/** A result is empty because the token lacks permission to read it (`refuseHiddenReads`). */
	| "READ_DENIED"
	| "TOKEN_FILE_UNREADABLE"
	/** The token cannot be sent, for example because it contains a line break. */
	| "TOKEN_INVALID"
	/** The agent redirected to another host that requires a token, and the client does not send the token there. */
	| "TOKEN_WITHHELD"
	/** The agent redirected too many times. */
	| "REDIRECTED_TOO_OFTEN"
	| "ENVIRONMENT_INVALID";

/** An error from this library: a `DiscoError` whose code is a `ClientErrorCode`. */
export type ClientError = DiscoError & { readonly code: ClientErrorCode };

/** Returns whether an error comes from this library and, if you pass codes, has one of them. */
export function isClientError(thrown: unknown, ...codes: readonly ClientErrorCode[]): thrown is ClientError {
	return thrown instanceof DiscoError && (codes.length === 0 || codes.some((code) => code === thrown.code));
}

const unreachableReasons: Readonly<Record<string, string>> = {
	ECONNREFUSED: "connection refused; is the agent running, and is this its HTTP address?",
	ENOTFOUND: "no such host; check the address",
	EAI_AGAIN: "the hostname cannot be resolved at the moment",
	ENOENT: "no such socket; is the agent running?",
	EACCES: "no permission to connect",
	ECONNRESET: "the connection was closed before a response arrived",
	EPIPE: "the connection was closed before a response arrived",
	EHOSTUNREACH: "no route to host",
	ENETUNREACH: "the network is unreachable",
	ETIMEDOUT: "the connection attempt timed out",
};

/** Converts a Node.js error into one of the client's errors. */
export function transportError(thrown: unknown, address: string): DiscoError {
	if (thrown instanceof DiscoError) return thrown;

	const code = errorCode(thrown) ?? "";
	// OpenSSL reports "wrong version number" when it receives plain HTTP instead of a TLS handshake.
	if (code === "EPROTO" && errorMessage(thrown).includes("wrong version number")) {
		return new DiscoError("TLS_FAILED", `the agent at ${address} speaks HTTP, not HTTPS; use http://`, {
			cause: thrown,
		});
	}

	if (code === "EPROTO" || /^(?:ERR_TLS|ERR_SSL|CERT_|UNABLE_TO_|DEPTH_ZERO|SELF_SIGNED)/.test(code)) {
		if (code === "CERT_HAS_EXPIRED")
			return new DiscoError(
				"TLS_FAILED",
				`the certificate of the agent at ${address} has expired; replace it on the agent and run disco reload. If the certificate should still be valid, check this machine's clock`,
				{ cause: thrown },
			);
		return new DiscoError(
			"TLS_FAILED",
			`TLS with the agent at ${address} failed: ${errorMessage(thrown).split("\n")[0]}; check the scheme, the CA file and the server name`,
			{ cause: thrown },
		);
	}

	// Codes that begin with `HPE_` come from Node's HTTP parser.
	if (code.startsWith("HPE_")) {
		return new DiscoError("ANSWER_INVALID", `${address} does not speak HTTP (${code}); check the scheme and port`, {
			cause: thrown,
		});
	}

	const reason = unreachableReasons[code] ?? errorMessage(thrown);
	return new DiscoError("AGENT_UNREACHABLE", `cannot reach the agent at ${address}: ${reason}`, {
		cause: thrown,
		retryable: true,
	});
}
