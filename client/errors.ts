import { STATUS_CODES } from "node:http";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { refusalAdvice } from "./refusal-advice.ts";

/** The agent answered with an error. Code `HTTP_STATUS`. */
export class HttpStatusError extends DiscoError {
	readonly status: number;
	/** The text of the answer, at most 1,000 characters. */
	readonly body: string;

	constructor(status: number, body: string, what: string) {
		const shown = body.trim().slice(0, 1000);
		const advice = status === 403 ? refusalAdvice(shown) : "";
		super(
			"HTTP_STATUS",
			`${what}: ${shown === "" ? (STATUS_CODES[status] ?? "no reason given") : shown.replaceAll("\n", " ")}${advice}`,
			{
				retryable: status >= 500 || status === 429,
			},
		);
		this.status = status;
		this.body = shown;
	}
}

/** Returns the error for an answer with an unexpected status. */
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
		`the agent at ${address} answered ${response.status} to ${method} ${path}`,
	);
}

/** Returns whether an error is an answer with this status. */
export function isHttpStatus(thrown: unknown, status: number): thrown is HttpStatusError {
	return thrown instanceof HttpStatusError && thrown.status === status;
}

/** The codes of the client's errors. */
export type ClientErrorCode =
	/** The connection failed or was lost. Can be retried. */
	| "AGENT_UNREACHABLE"
	/** Can be retried. */
	| "REQUEST_TIMEOUT"
	/** The caller's `signal` was aborted. */
	| "REQUEST_ABORTED"
	/** The agent answered with an error (an `HttpStatusError`). Can be retried if the status is 429 or 5xx. */
	| "HTTP_STATUS"
	| "TLS_FAILED"
	| "TLS_FILE_UNREADABLE"
	/** The answer is not HTTP or not JSON. */
	| "ANSWER_INVALID"
	| "ANSWER_TOO_LARGE"
	| "ADDRESS_INVALID"
	| "KV_KEY_EMPTY"
	/** The value that `kv.getJson` read is not JSON. */
	| "KV_VALUE_INVALID"
	/** Others changed the key during all attempts of `kv.update`. Can be retried. */
	| "KV_BUSY"
	/** Something else uses the key of the lock, or the semaphore has another number of holders. */
	| "LOCK_CONFLICT"
	/** A stream of changes broke. Only `onError` gets this error and the next two. */
	| "STREAM_FAILED"
	| "STREAM_ENDED"
	| "STREAM_SILENT"
	/** The `read` function of a watch failed. */
	| "WATCH_READ_FAILED"
	/** An answer is empty because the token may not read it (`refuseHiddenReads`). */
	| "READ_DENIED"
	| "TOKEN_FILE_UNREADABLE"
	/** The token cannot be sent, for example because it has two lines. */
	| "TOKEN_INVALID"
	/** The agent redirects to another host that needs a token; the client does not send it there. */
	| "TOKEN_WITHHELD"
	/** The agent redirects too often. */
	| "REDIRECTED_TOO_OFTEN"
	| "ENVIRONMENT_INVALID";

/** An error of this library: a `DiscoError` with one of these codes. */
export type ClientError = DiscoError & { readonly code: ClientErrorCode };

/** Returns whether an error comes from this library and, if you pass codes, has one of them. */
export function isClientError(thrown: unknown, ...codes: readonly ClientErrorCode[]): thrown is ClientError {
	return thrown instanceof DiscoError && (codes.length === 0 || codes.some((code) => code === thrown.code));
}

const unreachable: Readonly<Record<string, string>> = {
	ECONNREFUSED: "connection refused; is the agent running, and is this its HTTP address?",
	ENOTFOUND: "no such host; check the address",
	EAI_AGAIN: "the host's name cannot be resolved at the moment",
	ENOENT: "no such socket; is the agent running?",
	EACCES: "no permission to open it",
	ECONNRESET: "the connection was closed before an answer came",
	EPIPE: "the connection was closed before an answer came",
	EHOSTUNREACH: "no route to the host",
	ENETUNREACH: "no route to the network",
	ETIMEDOUT: "no answer to the connection attempt",
};

/** Converts an error of Node into one of the client's errors. */
export function transportError(thrown: unknown, address: string): DiscoError {
	if (thrown instanceof DiscoError) return thrown;
	const code = errorCode(thrown) ?? "";
	if (code === "EPROTO" && errorMessage(thrown).includes("wrong version number")) {
		return new DiscoError("TLS_FAILED", `the agent at ${address} answers HTTP, not HTTPS; use http://`, {
			cause: thrown,
		});
	}
	if (code === "EPROTO" || /^(?:ERR_TLS|ERR_SSL|CERT_|UNABLE_TO_|DEPTH_ZERO|SELF_SIGNED)/.test(code)) {
		if (code === "CERT_HAS_EXPIRED")
			return new DiscoError(
				"TLS_FAILED",
				`the certificate of the agent at ${address} has expired; replace it there, and run disco reload. If it is still valid, set this machine's clock`,
				{ cause: thrown },
			);
		return new DiscoError(
			"TLS_FAILED",
			`TLS with the agent at ${address} failed: ${errorMessage(thrown).split("\n")[0]}; check the scheme, the CA file and the server name`,
			{ cause: thrown },
		);
	}
	if (code.startsWith("HPE_")) {
		return new DiscoError("ANSWER_INVALID", `${address} does not speak HTTP (${code}); check scheme and port`, {
			cause: thrown,
		});
	}
	const reason = unreachable[code] ?? errorMessage(thrown);
	return new DiscoError("AGENT_UNREACHABLE", `cannot reach the agent at ${address}: ${reason}`, {
		cause: thrown,
		retryable: true,
	});
}
